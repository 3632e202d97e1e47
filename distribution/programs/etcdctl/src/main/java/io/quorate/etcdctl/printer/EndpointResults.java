package io.quorate.etcdctl.printer;

import io.quorate.api.proto.HashKVResponse;
import io.quorate.api.proto.StatusResponse;

/** What is printed of single members. */
public final class EndpointResults {
    private EndpointResults() {}

    /**
     * Whether a member serves.
     *
     * @param took how long the answer took, in Go's form
     * @param error why it is not healthy; empty when it is
     */
    public record Health(String endpoint, boolean healthy, String took, String error) {}

    public record Status(String endpoint, StatusResponse response) {}

    public record HashKv(String endpoint, HashKVResponse response) {}
}
