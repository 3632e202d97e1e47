package io.quorate.engine.service.peer;

import io.helidon.http.Header;
import io.helidon.http.HeaderNames;
import io.helidon.http.HeaderValues;
import io.helidon.http.Method;
import io.helidon.http.Status;
import io.helidon.webserver.http.Handler;
import io.helidon.webserver.http.HttpRules;
import io.helidon.webserver.http.HttpService;
import io.helidon.webserver.http.ServerRequest;
import io.helidon.webserver.http.ServerResponse;
import io.quorate.api.http.server.filter.PlainResponses;
import io.quorate.engine.node.Leases;
import io.quorate.engine.node.PeerService;
import io.quorate.engine.state.model.EtcdError;
import io.quorate.engine.state.model.EtcdException;

import java.io.IOException;
import java.io.InputStream;
import java.io.UncheckedIOException;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.Semaphore;
import java.util.function.Function;

/**
 * The peer endpoints to which followers forward lease renewals and TTL queries. Renewals bypass the
 * Raft log, and only the leader tracks lease expiry.
 */
final class LeaseEndpoints implements HttpService {
    static final String RENEW_PATH = "/leases";
    static final String TIME_TO_LIVE_PATH = "/leases/internal";

    /** The body of the 404 response for an unknown lease, as opposed to an unknown path. */
    static final String NOT_FOUND_BODY = "lease not found";

    /**
     * The size limit of a request body, which is small because a request contains only lease IDs.
     */
    private static final int MAX_REQUEST_BYTES = 64 << 10;

    static final Header PROTOBUF_CONTENT_TYPE =
            HeaderValues.createCached(HeaderNames.CONTENT_TYPE, "application/protobuf");

    private final PeerService service;
    private final Leases leases;

    /** Admits one response that exceeds the request limit. Only a list of keys is that large. */
    private final Semaphore largeResponsePermit = new Semaphore(1);

    LeaseEndpoints(PeerService service, Leases leases) {
        this.service = service;
        this.leases = leases;
    }

    @Override
    public void routing(HttpRules rules) {
        rules.any(RENEW_PATH, postOnlyHandler(this::renew));
        rules.any(TIME_TO_LIVE_PATH, postOnlyHandler(this::timeToLive));
    }

    private CompletableFuture<byte[]> renew(byte[] request) {
        long id = LeaseMessageCodec.decodeRenewRequest(request);
        return service.renew(id)
                .thenApply(ttl -> {
                    if (ttl == 0) throw EtcdError.LEASE_NOT_FOUND.exception();
                    return LeaseMessageCodec.encodeRenewResponse(id, ttl);
                });
    }

    private CompletableFuture<byte[]> timeToLive(byte[] request) {
        var query = LeaseMessageCodec.decodeTimeToLiveRequest(request);
        return service.timeToLive(query.id())
                .thenApply(timeToLive ->
                        LeaseMessageCodec.encodeTimeToLiveResponse(
                                timeToLive.orElseThrow(EtcdError.LEASE_NOT_FOUND::exception),
                                query.includeKeys()
                                        ? leases.reader().keys(query.id())
                                        : List.of()));
    }

    private Handler postOnlyHandler(Function<byte[], CompletableFuture<byte[]>> operation) {
        return (request, response) -> {
            if (!request.prologue().method().equals(Method.POST)) {
                PlainResponses.sendError(
                        request, response, Status.METHOD_NOT_ALLOWED_405, "Method Not Allowed");
                return;
            }
            byte[] body = readBody(request);
            if (body.length > MAX_REQUEST_BYTES) {
                PlainResponses.sendError(
                        request,
                        response,
                        Status.REQUEST_ENTITY_TOO_LARGE_413,
                        "request body too large");
                return;
            }
            respond(request, response, operation, body);
        };
    }

    private void respond(
            ServerRequest request,
            ServerResponse response,
            Function<byte[], CompletableFuture<byte[]>> operation,
            byte[] body) {
        try {
            byte[] result = operation.apply(body).join();
            boolean isLarge = result.length > MAX_REQUEST_BYTES;
            if (isLarge && !largeResponsePermit.tryAcquire()) {
                // An etcd member retries.
                sendError(request, response, EtcdError.OVERLOADED);
                return;
            }
            try {
                response.header(PROTOBUF_CONTENT_TYPE);
                response.send(result);
            } finally {
                if (isLarge) largeResponsePermit.release();
            }
        } catch (IllegalArgumentException e) {
            PlainResponses.sendError(
                    request, response, Status.BAD_REQUEST_400, String.valueOf(e.getMessage()));
        } catch (CompletionException e) {
            if (!(e.getCause() instanceof EtcdException etcdException)) throw e;
            sendError(request, response, etcdException.error());
        }
    }

    private static void sendError(ServerRequest request, ServerResponse response, EtcdError error) {
        switch (error) {
            case LEASE_NOT_FOUND ->
                    PlainResponses.sendError(
                            request, response, Status.NOT_FOUND_404, NOT_FOUND_BODY);
            case TIMEOUT, TIMEOUT_WAIT_APPLIED ->
                    PlainResponses.sendError(
                            request,
                            response,
                            Status.REQUEST_TIMEOUT_408,
                            "waiting for node to catch up its applied index has timed out");
            case NOT_LEADER, LEADER_CHANGED ->
                    PlainResponses.sendError(
                            request, response, Status.BAD_REQUEST_400, "not a primary lessor");
            default ->
                    PlainResponses.sendError(
                            request, response, Status.BAD_REQUEST_400, error.message());
        }
    }

    /** Reads the body, up to one byte past the size limit. */
    private static byte[] readBody(ServerRequest request) {
        try (InputStream in = request.content().inputStream()) {
            return in.readNBytes(MAX_REQUEST_BYTES + 1);
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }
}
