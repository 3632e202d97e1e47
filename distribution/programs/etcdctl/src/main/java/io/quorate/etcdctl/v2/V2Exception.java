package io.quorate.etcdctl.v2;

import java.util.List;

/** No answer, or one that refuses; the message is that of etcd's client. */
final class V2Exception extends Exception {
    private static final long serialVersionUID = 1;

    /** How far a request came. */
    enum Stage {
        /** No member has seen it. */
        NOT_SENT,
        /** The connection broke, or there was no time left. */
        INTERRUPTED,
        /** A member took it, and may have done it. */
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

    /** No member answered. */
    static V2Exception allEndpointsFailed(List<V2Exception> failures) {
        StringBuilder message =
                new StringBuilder("client: etcd cluster is unavailable or misconfigured");
        StringBuilder detail = new StringBuilder();
        for (int i = 0; i < failures.size(); i++) {
            String error = "error #" + i + ": " + failures.get(i).getMessage() + "\n";
            message.append("; ").append(error);
            detail.append(error);
        }
        Stage furthest =
                failures.stream()
                        .map(V2Exception::stage)
                        .max(Stage::compareTo)
                        .orElse(Stage.NOT_SENT);
        return new V2Exception(furthest, message.toString(), detail.toString());
    }

    /** Each member's failure on a line of its own; empty where there is nothing to add. */
    String detail() {
        return detail;
    }

    Stage stage() {
        return stage;
    }
}
