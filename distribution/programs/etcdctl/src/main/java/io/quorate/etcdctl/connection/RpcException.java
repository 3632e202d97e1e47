package io.quorate.etcdctl.connection;

import io.grpc.Status;

/** A call that the cluster refused or did not answer; the message is the one Go's client gives. */
public final class RpcException extends RuntimeException {
    private static final long serialVersionUID = 1;

    private final transient Status status;

    public RpcException(Status status) {
        super(message(status), null, false, false);
        this.status = status;
    }

    Status status() {
        return status;
    }

    /** Whether the server gave this reason. */
    public boolean hasDescription(String reason) {
        return reason.equals(status.getDescription());
    }

    /** A reason that etcd's clients know stands alone; all else comes with its code. */
    private static String message(Status status) {
        String description = description(status);
        if (KnownErrors.contains(description)) return description;
        if (status.getCode() == Status.Code.DEADLINE_EXCEEDED) return "context deadline exceeded";
        return formatStatus(status);
    }

    /** The status in grpc-go's form. */
    static String formatStatus(Status status) {
        return "rpc error: code = "
                + goCodeName(status.getCode())
                + " desc = "
                + description(status);
    }

    private static String description(Status status) {
        return status.getDescription() == null ? "" : status.getDescription();
    }

    /** {@code FAILED_PRECONDITION} is {@code FailedPrecondition} in Go. */
    private static String goCodeName(Status.Code code) {
        if (code == Status.Code.CANCELLED) return "Canceled";
        StringBuilder name = new StringBuilder();
        boolean upper = true;
        for (char c : code.name().toCharArray()) {
            if (c == '_') {
                upper = true;
            } else {
                name.append(upper ? c : Character.toLowerCase(c));
                upper = false;
            }
        }
        return name.toString();
    }
}
