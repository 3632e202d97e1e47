package io.quorate.engine.service.v3.convert;

import io.grpc.Status;
import io.grpc.StatusRuntimeException;
import io.quorate.engine.state.model.EtcdError;
import io.quorate.engine.state.model.EtcdException;
import io.quorate.spi.storage.StorageException;

import java.util.EnumMap;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.CompletionException;

/** Maps failures to gRPC statuses with the exact codes and messages that etcd clients match on. */
public final class GrpcStatuses {
    /**
     * Closes a stream at the end of an external user's session. On this code, etcd's clients log in
     * again and resume their watches.
     */
    public static final Status SESSION_ENDED =
            Status.UNAVAILABLE.withDescription(
                    "etcdserver: the session has ended; authenticate again");

    /**
     * Closes a stream whose caller has lost access. On this code, etcd's clients resume the watches
     * that are still permitted, and get the usual error for the others.
     */
    public static final Status ACCESS_REVOKED =
            Status.UNAVAILABLE.withDescription(
                    "etcdserver: the user or its permissions have changed; authenticate again");

    private static final System.Logger LOG = System.getLogger("io.quorate.engine.service.v3");
    private static final Map<EtcdError, Status> STATUSES = buildStatuses();

    private GrpcStatuses() {}

    public static Status status(EtcdError error) {
        return Objects.requireNonNull(STATUSES.get(error));
    }

    /**
     * Returns the status for a failure. An unexpected exception is logged and reported as {@code
     * INTERNAL} without details.
     */
    public static Status status(Throwable failure) {
        return switch (failure) {
            case EtcdException e -> status(e.error()).withDescription(e.getMessage());
            case StatusRuntimeException status -> status.getStatus();
            case StorageException.ClosedException closed -> status(EtcdError.STOPPED);
            // etcd also reports the error of the file system as UNKNOWN.
            case StorageException.NoSpaceException _ ->
                    Status.UNKNOWN.withDescription(
                            "no space left on device; free disk space on the member, and retry");
            case CompletionException wrapper when wrapper.getCause() != null ->
                    status(wrapper.getCause());
            default -> {
                LOG.log(
                        System.Logger.Level.ERROR,
                        "request failed with an unexpected exception",
                        failure);
                yield Status.INTERNAL.withDescription(
                        "internal error, see the server's log: " + failure.getClass().getName());
            }
        };
    }

    private static Map<EtcdError, Status> buildStatuses() {
        Map<EtcdError, Status> statuses = new EnumMap<>(EtcdError.class);
        for (EtcdError error : EtcdError.values()) {
            statuses.put(
                    error, Status.fromCodeValue(error.grpcCode()).withDescription(error.message()));
        }
        return statuses;
    }
}
