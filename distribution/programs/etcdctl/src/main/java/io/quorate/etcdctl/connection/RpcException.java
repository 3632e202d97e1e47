package io.quorate.etcdctl.connection;

import static java.util.Objects.requireNonNull;

import io.grpc.Status;
import io.quorate.api.common.Product;

/** Thrown when an RPC fails. The message is the one that etcd's Go client would return. */
public final class RpcException extends RuntimeException {
    private static final long serialVersionUID = 1;

    private final transient Status status;

    public RpcException(Status status) {
        super(formatMessage(status), null, false, false);
        this.status = status;
    }

    /** Returns the cause and the remedies for an {@link OutOfMemoryError} in this process. */
    public static String outOfMemoryMessage() {
        // A StringBuilder, because this runs on every start, and linking a concatenation is slow.
        return new StringBuilder("out of memory: the data does not fit in etcdctl's heap of ")
                .append(Runtime.getRuntime().maxMemory() >> 20)
                .append(" MiB; read fewer keys at a time (get --limit), or raise the memory limit")
                .append(" of the container and any -Xmx in QUORATE_JAVA_OPTS")
                .append(
                        System.getenv(Product.CURRENT.serverPrefix().concat("_MEMORY_LIMIT"))
                                        == null
                                ? ""
                                : "; that limit is shared with a member, so prefer another container")
                .toString();
    }

    /** Returns whether the call failed because this process ran out of memory. */
    public boolean isOutOfMemory() {
        return status.getCause() instanceof OutOfMemoryError;
    }

    /** Returns whether the server lacks the method. */
    public boolean isUnimplemented() {
        return status.getCode() == Status.Code.UNIMPLEMENTED;
    }

    /** Returns whether the status has exactly this description. */
    public boolean hasDescription(String description) {
        return description.equals(status.getDescription());
    }

    /**
     * Returns only the description for errors that the Go client recognizes, and the full status
     * otherwise.
     */
    private static String formatMessage(Status status) {
        if (status.getCause() instanceof OutOfMemoryError) return outOfMemoryMessage();
        String description = description(status);
        if (KnownErrors.contains(description)) return description;
        if (status.getCode() == Status.Code.DEADLINE_EXCEEDED) return "context deadline exceeded";
        return formatStatus(status);
    }

    /** Formats a status as grpc-go does. */
    static String formatStatus(Status status) {
        return "rpc error: code = "
                + goCodeName(status.getCode())
                + " desc = "
                + description(status);
    }

    private static String description(Status status) {
        return status.getDescription() == null ? "" : status.getDescription();
    }

    /**
     * Converts a code to its Go name, such as {@code FailedPrecondition} for {@code
     * FAILED_PRECONDITION}.
     */
    private static String goCodeName(Status.Code code) {
        if (code == Status.Code.CANCELLED) return "Canceled";
        StringBuilder name = new StringBuilder();
        boolean capitalizeNext = true;
        for (char c : code.name().toCharArray()) {
            if (c == '_') {
                capitalizeNext = true;
            } else {
                name.append(capitalizeNext ? c : Character.toLowerCase(c));
                capitalizeNext = false;
            }
        }
        return name.toString();
    }

    /** Returns the message, which is never null. */
    @Override
    public String getMessage() {
        return requireNonNull(super.getMessage());
    }
}
