package io.quorate.etcdctl.printer;

import io.quorate.api.proto.HashKVResponse;
import io.quorate.api.proto.StatusResponse;

/** Per-endpoint results of the {@code endpoint} commands. */
public final class EndpointResults {
    private EndpointResults() {}

    /**
     * The result of a health check.
     *
     * @param took the response time in Go's duration format
     * @param error the reason for an unhealthy result; otherwise empty
     */
    public record Health(String endpoint, boolean healthy, String took, String error) {}

    public record Status(String endpoint, StatusResponse response) {}

    public record HashKv(String endpoint, HashKVResponse response) {}
}
