package io.quorate.etcdctl.connection;

import io.quorate.api.client.connection.ConnectionException;
import io.quorate.api.common.Latin1Strings;
import io.quorate.cli.terminal.Terminal;

import java.util.HashSet;
import java.util.Optional;
import java.util.Set;

/**
 * Reports why endpoints cannot be reached, and names the flags that can fix the problem.
 * Thread-safe.
 */
final class ConnectionHints {
    private final Terminal terminal;

    // Guarded by this.
    private final Set<ConnectionException.Reason> reportedReasons = new HashSet<>();
    private boolean closed;

    ConnectionHints(Terminal terminal) {
        this.terminal = terminal;
    }

    /**
     * Prints one line per kind of failure as soon as it occurs, because commands such as {@code
     * lock} retry without a deadline. As in etcd's etcdctl, a member that is merely down is
     * reported only in the log line of the failed request.
     */
    synchronized void report(ConnectionException failure) {
        if (closed || failure.reason() == ConnectionException.Reason.UNREACHABLE) return;
        if (reportedReasons.add(failure.reason())) {
            terminal.printlnErr("etcdctl: " + describe(failure));
        }
    }

    /** Stops reporting, so that the command's own error is the last line. */
    synchronized void close() {
        closed = true;
    }

    /**
     * Returns a description of the first {@link ConnectionException} in the cause chain as a byte
     * string, or empty if there is none.
     */
    static Optional<String> describeCause(Throwable thrown) {
        for (Throwable cause = thrown; cause != null; cause = cause.getCause()) {
            if (cause instanceof ConnectionException failure) return Optional.of(describe(failure));
        }
        return Optional.empty();
    }

    private static String describe(ConnectionException failure) {
        String flagHint =
                switch (failure.reason()) {
                    case UNKNOWN_HOST, UNREACHABLE, SERVER_WITHOUT_TLS, CLIENT_WITHOUT_TLS ->
                            " (--endpoints)";
                    case INVALID_TLS_FILES -> " (--cert, --key, --cacert)";
                    case UNKNOWN_AUTHORITY -> " (--cacert or SSL_CERT_FILE)";
                    case CLIENT_CERTIFICATE_MISSING, CLIENT_CERTIFICATE_REJECTED ->
                            " (--cert, --key)";
                    case HOST_NAME_MISMATCH,
                            CERTIFICATE_EXPIRED,
                            INVALID_SERVER_CERTIFICATE,
                            HANDSHAKE_FAILED ->
                            "";
                };
        // Replace control characters, because the message may quote untrusted names from the
        // server's certificate.
        return Latin1Strings.encodeUtf8(
                String.valueOf(failure.getMessage()).replaceAll("\\p{Cc}", "?") + flagHint);
    }
}
