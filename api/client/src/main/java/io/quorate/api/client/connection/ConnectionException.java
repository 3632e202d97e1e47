package io.quorate.api.client.connection;

import org.jspecify.annotations.Nullable;

import java.io.IOException;

/**
 * A failed attempt to connect to an endpoint. The message gives the cause and a suggested remedy.
 *
 * <p>If an RPC fails because no endpoint could be reached, its cause chain contains the last such
 * exception, whether the status code is UNAVAILABLE or DEADLINE_EXCEEDED.
 */
public final class ConnectionException extends IOException {
    private static final long serialVersionUID = 1;

    /** Why a connection failed. */
    public enum Reason {
        /** The host name does not resolve. */
        UNKNOWN_HOST("check the host name of the endpoint"),
        /** The connection was refused or timed out, or the server did not respond. */
        UNREACHABLE("check that the member is running and listens for clients at this address"),
        /** The client's certificate, key or CA file cannot be used. */
        INVALID_TLS_FILES("check the certificate, key and CA files"),
        /** No trusted CA signed the server's certificate. */
        UNKNOWN_AUTHORITY("trust the CA that signed the server's certificate"),
        /** The server's certificate is for other hosts. */
        HOST_NAME_MISMATCH(
                "connect to a host that the server's certificate lists, or reissue the certificate"
                        + " with this host as a subject alternative name"),
        /** The server's certificate has expired or is not yet valid. */
        CERTIFICATE_EXPIRED("renew the server's certificate, or correct this machine's clock"),
        /** The server's certificate was rejected for another reason. */
        INVALID_SERVER_CERTIFICATE("reissue the server's certificate"),
        /** The server ended the TLS session, and the client has no certificate. */
        CLIENT_CERTIFICATE_MISSING(
                "the server appears to require a client certificate, so configure one"),
        /** The server ended the TLS session after it received the client's certificate. */
        CLIENT_CERTIFICATE_REJECTED(
                "the server appears to reject the client certificate: check its CA, validity and"
                        + " clientAuth usage; the server's log gives the reason"),
        /** The client used TLS, and the server did not respond with TLS. */
        SERVER_WITHOUT_TLS(
                "the server does not appear to use TLS, so try an http:// endpoint; behind a load balancer, first check that a member is running"),
        /** The client used plaintext, and the server did not respond with HTTP/2. */
        CLIENT_WITHOUT_TLS(
                "if the server uses TLS, use an https:// endpoint; otherwise check that this is"
                        + " a client port that serves gRPC"),
        /** Any other failure of the TLS or HTTP/2 handshake. */
        HANDSHAKE_FAILED(
                "check that this is a client port that serves gRPC, and which TLS versions, cipher"
                        + " suites and client certificates it accepts; the server's log gives the"
                        + " reason");

        private final String nextStep;

        Reason(String nextStep) {
            this.nextStep = nextStep;
        }

        /** Returns what the user should do, as a clause in lower case. */
        public String nextStep() {
            return nextStep;
        }
    }

    private final Reason reason;
    private final String problem;

    /**
     * Creates an exception.
     *
     * @param address the host and port, or the path of a socket
     * @param detail what went wrong, as a clause in lower case
     */
    public ConnectionException(
            String address, Reason reason, String detail, @Nullable Throwable cause) {
        super(cause);
        this.reason = reason;
        this.problem = "connection to " + address + " failed: " + detail;
    }

    /** Returns why the connection failed. */
    public Reason reason() {
        return reason;
    }

    /** Returns the endpoint and the cause, without the next step. */
    public String problem() {
        return problem;
    }

    @Override
    public String getMessage() {
        return problem + "; " + reason.nextStep();
    }
}
