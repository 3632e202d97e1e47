package io.quorate.engine.service.v2.keys;

import io.quorate.api.common.JsonWriter;
import io.quorate.api.common.memory.MemoryPool;
import io.quorate.engine.service.pipeline.RequestContext;
import io.quorate.engine.service.policy.RequestLimiter;
import io.quorate.engine.service.v2.auth.V2Authorizer;
import io.quorate.engine.service.v2.protocol.KeyException;
import io.quorate.engine.service.v2.protocol.KeyRequest;
import io.quorate.engine.service.v2.protocol.LargeBody;
import io.quorate.engine.service.v2.protocol.RequestError;
import io.quorate.engine.service.v2.protocol.V2Backend;
import io.quorate.engine.service.v2.protocol.V2RequestContext;
import io.quorate.engine.state.model.Caller;
import io.quorate.engine.state.model.EtcdError;
import io.quorate.engine.v2store.V2Command;
import io.quorate.engine.v2store.V2Cursor;
import io.quorate.engine.v2store.V2Result;
import io.quorate.engine.v2store.V2Result.Found;
import io.quorate.engine.v2store.V2Result.Rejection;
import io.quorate.engine.v2store.V2StoreEvent;

import java.nio.charset.StandardCharsets;
import java.util.Optional;
import java.util.concurrent.Semaphore;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.function.LongConsumer;

/**
 * Reads, writes and watches keys with authorization and rate limiting, for both {@link
 * KeysResource} and {@link KeysFastPath}. Methods may block, and throw {@link KeyException} for
 * rejected requests. Thread-safe.
 */
public final class KeyService {
    /**
     * A write to a key with at most this many segments never waits for {@link #pendingSegments}.
     */
    private static final int SHALLOW_KEY_SEGMENTS = 8;

    private static final int MAX_PENDING_SEGMENTS = 4096;
    private static final int MAX_WAIT_SECONDS = 30;

    /**
     * Each segment of a key may create a directory of a hundred times its size. Without this limit,
     * the writes in flight could exhaust the heap before the state memory alarm is raised.
     */
    private final Semaphore pendingSegments = new Semaphore(MAX_PENDING_SEGMENTS, true);

    private final V2Backend backend;
    private final V2Authorizer authorizer;

    private final MemoryPool responses;

    public KeyService(V2Backend backend, V2Authorizer authorizer) {
        this.backend = backend;
        this.authorizer = authorizer;

        this.responses = backend.memory().responses();
    }

    KeyResponse read(V2RequestContext requestContext, KeyRequest request) {
        authorizer.authorizeKey(requestContext, request, false);
        boolean headOnly = requestContext.head().method().equals("HEAD");
        return withRateLimits(
                requestContext,
                request,
                context -> readFromStore(request, headOnly, context::chargeResponse));
    }

    /**
     * Runs a request once the rate limits admit it. Watches are exempt.
     *
     * @param handler must charge the bytes of a streamed response as they are sent
     */
    private KeyResponse withRateLimits(
            V2RequestContext requestContext,
            KeyRequest request,
            Function<RequestContext, KeyResponse> handler) {
        try (RequestContext context = backend.context(requestContext)) {
            if (!context.tryPassRateLimits(() -> cost(request))) {
                // The error that etcd reports when it limits requests.
                throw KeyException.ofRequestError(
                        RequestError.RAFT, EtcdError.TOO_MANY_REQUESTS.message());
            }
            KeyResponse response = handler.apply(context);
            context.chargeResponse(response.json().length);
            return response;
        }
    }

    private static RequestLimiter.Cost cost(KeyRequest request) {
        return new RequestLimiter.Cost(
                request.key().length() + request.value().length(),
                prefix -> request.key().startsWith(new String(prefix, StandardCharsets.UTF_8)),
                /* hasPriority= */ false);
    }

    private KeyResponse readFromStore(KeyRequest request, boolean headOnly, LongConsumer sent) {
        if (request.quorum()) backend.awaitLinearizable();
        while (true) {
            Optional<KeyResponse> response =
                    readIfSmall(request, headOnly).or(() -> readLarge(request, sent));
            if (response.isPresent()) return response.get();
        }
    }

    private Optional<KeyResponse> readIfSmall(KeyRequest request, boolean headOnly) {
        return switch (backend.store().get(request.path())) {
            case Found(var path, var node, long index) ->
                    KeyJson.encodeIfSmall(json ->
                                    KeyJson.writeGet(
                                            new V2Cursor(path, node), request, responses, json))
                            .or(() -> headOnly ? Optional.of(new byte[0]) : Optional.empty())
                            .map(json -> new KeyResponse(200, index, json));
            case Rejection rejection -> throw KeyException.of(rejection);
        };
    }

    /** Waits for memory, and then opens a cursor. Returns empty if the node no longer exists. */
    private Optional<KeyResponse> readLarge(KeyRequest request, LongConsumer sent) {
        LargeBody body = LargeBody.reserve(responses, LargeBody.BUFFER_BYTES);
        Optional<V2Cursor> opened = backend.store().openCursor(request.path());
        if (opened.isEmpty()) body.close();
        return opened.map(cursor -> {
            Consumer<JsonWriter> content =
                    json -> KeyJson.writeGet(cursor, request, responses, json);
            return new KeyResponse(
                    200,
                    cursor.index(),
                    body.withContent(out -> stream(content, out, sent), cursor::close));
        });
    }

    private static void stream(
            Consumer<JsonWriter> content, Consumer<byte[]> out, LongConsumer sent) {
        KeyJson.stream(content, out.andThen(chunk -> sent.accept(chunk.length)));
    }

    WatchBody watch(V2RequestContext requestContext, KeyRequest request) {
        authorizer.authorizeKey(requestContext, request, false);
        return WatchBody.start(
                backend, request, authorizer.watchPermissionCheck(requestContext, request));
    }

    KeyResponse write(V2RequestContext requestContext, KeyRequest request, V2Command command) {
        Caller caller = authorizer.authorizeKey(requestContext, request, true);

        try {
            return withRateLimits(
                    requestContext,
                    request,
                    context ->
                            toResponse(
                                    request,
                                    propose(request, command, caller, context),
                                    context::chargeResponse));
        } catch (KeyException e) {
            if (e.isAdmissionError()) requestContext.recordError(e.reason);
            throw e;
        }
    }

    private V2Result propose(
            KeyRequest request, V2Command command, Caller caller, RequestContext context) {
        boolean creates = command instanceof V2Command.Set || command instanceof V2Command.Create;
        int segments = creates ? (int) request.key().chars().filter(c -> c == '/').count() : 0;
        if (segments <= SHALLOW_KEY_SEGMENTS) return backend.propose(command, caller, context);
        try {
            if (!pendingSegments.tryAcquire(segments, MAX_WAIT_SECONDS, TimeUnit.SECONDS)) {
                throw KeyException.overloaded();
            }
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
            throw KeyException.overloaded();
        }
        try {
            return backend.propose(command, caller, context);
        } finally {
            pendingSegments.release(segments);
        }
    }

    private KeyResponse toResponse(KeyRequest request, V2Result result, LongConsumer sent) {
        return switch (result) {
            case V2StoreEvent event -> {
                // The response to a deletion always includes the nodes, even with noValueOnSuccess.
                boolean omitNodes = request.noValueOnSuccess() && event.node() != null;
                int status = event.isCreation() ? 201 : 200;
                Consumer<JsonWriter> content = json -> KeyJson.writeEvent(event, omitNodes, json);
                Optional<byte[]> small = KeyJson.encodeIfSmall(content);
                if (small.isPresent()) yield new KeyResponse(status, event.index(), small.get());
                // The write has happened, so its response can neither wait nor be rejected.
                LargeBody body =
                        LargeBody.charge(responses, LargeBody.BUFFER_BYTES + event.memoryBytes());
                yield new KeyResponse(
                        status,
                        event.index(),
                        body.withContent(out -> stream(content, out, sent), () -> {}));
            }
            case Rejection rejection -> throw KeyException.of(rejection);
            case V2Result other -> throw new IllegalStateException("unexpected result " + other);
        };
    }
}
