package io.quorate.etcdctl.v2;

import static java.util.Objects.requireNonNull;

import java.util.List;

/** Thrown when a v2 request fails or is rejected. The message is that of etcd's Go client. */
final class V2Exception extends Exception {
    private static final long serialVersionUID = 1;

    /** How far a failed request progressed. */
    enum Stage {
        /** No member received the request. */
        NOT_SENT,
        /** The connection broke or the deadline expired. */
        INTERRUPTED,
        /** A member may have received and applied the request. */
        RECEIVED
    }

    private final String detail;
    private final Stage stage;

    V2Exception(Stage stage, String message) {
        this(stage, message, "");
    }

    private V2Exception(Stage stage, String message, String detail) {
        super(message, null, false, false);
        this.stage = stage;
        this.detail = detail;
    }

    /** Combines the failures of all endpoints. */
    static V2Exception allEndpointsFailed(List<V2Exception> failures) {
        StringBuilder message =
                new StringBuilder("client: etcd cluster is unavailable or misconfigured");
        StringBuilder detail = new StringBuilder();
        for (int i = 0; i < failures.size(); i++) {
            String error = "error #" + i + ": " + failures.get(i).getMessage() + "\n";
            message.append("; ").append(error);
            detail.append(error);
        }
        Stage furthestStage =
                failures.stream()
                        .map(V2Exception::stage)
                        .max(Stage::compareTo)
                        .orElse(Stage.NOT_SENT);
        return new V2Exception(furthestStage, message.toString(), detail.toString());
    }

    /** Returns one line per failed endpoint, or an empty string for a single failure. */
    String detail() {
        return detail;
    }

    Stage stage() {
        return stage;
    }

    /** Returns the message, which is never null. */
    @Override
    public String getMessage() {
        return requireNonNull(super.getMessage());
    }
}
