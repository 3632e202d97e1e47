package io.quorate.api.client.rpc;

import io.quorate.api.client.connection.ClientTlsConfig;
import io.quorate.api.client.connection.ConnectionException;
import io.quorate.api.client.connection.ConnectionException.Reason;
import io.quorate.api.client.endpoint.ClientEndpoint;
import io.quorate.api.tls.x509.InvalidCertificateException;

import java.io.IOException;
import java.net.SocketTimeoutException;
import java.net.UnknownHostException;
import java.security.cert.CertificateException;
import java.util.Objects;
import java.util.Optional;
import java.util.regex.Pattern;

/**
 * Derives the {@link Reason} of a failed connection from the step that failed and from its
 * exception. The JDK reports TLS alerts only in exception messages.
 */
final class ConnectionFailures {
    private static final Pattern HOST_NAME_MISMATCH_PATTERN =
            Pattern.compile("No subject alternative|No name matching");
    private static final Pattern EXPIRED_PATTERN =
            Pattern.compile("validity check failed|NotAfter: ");
    private static final Pattern CERTIFICATE_ALERT_PATTERN =
            Pattern.compile("Received fatal alert: (\\w*certificate|unknown_ca)");
    private static final Pattern NOT_TLS_PATTERN =
            Pattern.compile("(?i)unrecognized (SSL message|record version)|plaintext connection");
    private static final Pattern CONNECTION_CLOSED_PATTERN =
            Pattern.compile("(?i)terminated the handshake|connection reset|broken pipe");

    private ConnectionFailures() {}

    /** Classifies a failure to open the socket. */
    static ConnectionException fromDial(ClientEndpoint endpoint, Throwable e) {
        Reason reason =
                e instanceof UnknownHostException ? Reason.UNKNOWN_HOST : Reason.UNREACHABLE;
        return new ConnectionException(endpoint.displayAddress(), reason, messageOf(e), e);
    }

    /**
     * Classifies a failure of the TLS handshake.
     *
     * @param alpnNegotiated whether the server had already selected an application protocol. A
     *     server that closes the connection after that has rejected the client's part of the
     *     handshake
     */
    static ConnectionException fromHandshake(
            ClientEndpoint endpoint,
            Optional<ClientTlsConfig> tls,
            boolean alpnNegotiated,
            IOException e) {
        for (Throwable cause = e; cause != null; cause = cause.getCause()) {
            if (cause instanceof CertificateException) {
                String message = messageOf(cause);
                return new ConnectionException(
                        endpoint.displayAddress(),
                        classifyServerCertificateError(cause),
                        message,
                        e);
            }
        }
        String message = messageOf(e);
        Reason reason = Reason.HANDSHAKE_FAILED;
        if (e instanceof SocketTimeoutException) reason = Reason.UNREACHABLE;
        else if (CERTIFICATE_ALERT_PATTERN.matcher(message).find()) {
            reason = classifyClientCertificateError(tls, message);
        } else if (NOT_TLS_PATTERN.matcher(message).find()) reason = Reason.SERVER_WITHOUT_TLS;
        else if (CONNECTION_CLOSED_PATTERN.matcher(message).find()) {
            reason =
                    alpnNegotiated
                            ? classifyClientCertificateError(tls, message)
                            : Reason.SERVER_WITHOUT_TLS;
        }
        return new ConnectionException(
                endpoint.displayAddress(), reason, "TLS handshake: " + message, e);
    }

    /**
     * Classifies a connection that closed before the server's HTTP/2 SETTINGS arrived. With TLS
     * 1.3, a server rejects the client certificate at this point, and the TCP reset may arrive
     * before the TLS alert.
     */
    static ConnectionException fromPreface(
            ClientEndpoint endpoint, Optional<ClientTlsConfig> tls, String message) {
        Reason reason =
                endpoint.tls()
                        ? classifyClientCertificateError(tls, message)
                        : Reason.CLIENT_WITHOUT_TLS;
        return new ConnectionException(endpoint.displayAddress(), reason, message, null);
    }

    private static Reason classifyServerCertificateError(Throwable failure) {
        if (failure instanceof InvalidCertificateException invalid) {
            return switch (invalid.kind()) {
                case UNKNOWN_AUTHORITY -> Reason.UNKNOWN_AUTHORITY;
                case HOST_NAME_MISMATCH -> Reason.HOST_NAME_MISMATCH;
                case EXPIRED -> Reason.CERTIFICATE_EXPIRED;
                case OTHER -> Reason.INVALID_SERVER_CERTIFICATE;
            };
        }
        // An application's own context uses the JDK's trust manager, whose types are internal.
        String message = messageOf(failure);
        if (message.contains("unable to find valid certification path")) {
            return Reason.UNKNOWN_AUTHORITY;
        }
        if (EXPIRED_PATTERN.matcher(message).find()) return Reason.CERTIFICATE_EXPIRED;
        return HOST_NAME_MISMATCH_PATTERN.matcher(message).find()
                ? Reason.HOST_NAME_MISMATCH
                : Reason.INVALID_SERVER_CERTIFICATE;
    }

    private static Reason classifyClientCertificateError(
            Optional<ClientTlsConfig> tls, String message) {
        // Only the server's alert tells whether an application's context had a certificate.
        boolean hadCertificate =
                tls.flatMap(ClientTlsConfig::sslContext).isPresent()
                        ? !message.contains("certificate_required")
                        : tls.flatMap(ClientTlsConfig::certificate).isPresent();
        return hadCertificate
                ? Reason.CLIENT_CERTIFICATE_REJECTED
                : Reason.CLIENT_CERTIFICATE_MISSING;
    }

    private static String messageOf(Throwable e) {
        return Objects.requireNonNullElse(e.getMessage(), e.getClass().getSimpleName());
    }
}
