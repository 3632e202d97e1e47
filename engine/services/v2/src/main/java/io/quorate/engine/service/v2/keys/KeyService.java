package io.quorate.engine.service.v2.keys;

import io.quorate.engine.service.v2.auth.V2Authorizer;
import io.quorate.engine.service.v2.protocol.KeyException;
import io.quorate.engine.service.v2.protocol.KeyRequest;
import io.quorate.engine.service.v2.protocol.LocalMember;
import io.quorate.engine.service.v2.protocol.V2RequestContext;
import io.quorate.engine.state.model.Caller;
import io.quorate.engine.v2store.V2Command;
import io.quorate.engine.v2store.V2Result;
import io.quorate.engine.v2store.V2Result.Found;
import io.quorate.engine.v2store.V2Result.Rejection;
import io.quorate.engine.v2store.V2StoreEvent;

/**
 * Reads, writes and watches keys with authorization and rate limiting, for both {@link
 * KeysResource} and {@link KeysFastPath}. Methods may block, and throw {@link KeyException} for
 * rejected requests. Thread-safe.
 */
public final class KeyService {
    private final LocalMember member;
    private final V2Authorizer authorizer;
    private final KeyRateLimiter limiter;

    public KeyService(LocalMember member, V2Authorizer authorizer, KeyRateLimiter limiter) {
        this.member = member;
        this.authorizer = authorizer;
        this.limiter = limiter;
    }

    KeyResponse read(V2RequestContext requestContext, KeyRequest request) {
        authorizer.authorizeKey(requestContext, request, false);
        return limiter.runWithPermit(requestContext, request, () -> readFromStore(request));
    }

    private KeyResponse readFromStore(KeyRequest request) {
        if (request.quorum()) member.awaitLinearizable();
        return switch (member.store().get(request.path())) {
            case Found found ->
                    new KeyResponse(
                            200,
                            found.index(),
                            KeyJson.encodeGet(found, request.recursive(), request.nowNanos()));
            case Rejection rejection -> throw KeyException.of(rejection);
        };
    }

    WatchBody watch(V2RequestContext requestContext, KeyRequest request) {
        authorizer.authorizeKey(requestContext, request, false);
        return WatchBody.start(
                member.store(), request, authorizer.watchPermissionCheck(requestContext, request));
    }

    KeyResponse write(V2RequestContext requestContext, KeyRequest request, V2Command command) {
        Caller caller = authorizer.authorizeKey(requestContext, request, true);
        return limiter.runWithPermit(
                requestContext,
                request,
                () -> toResponse(request, member.propose(command, caller)));
    }

    private static KeyResponse toResponse(KeyRequest request, V2Result result) {
        return switch (result) {
            case V2StoreEvent event -> {
                // The response to a deletion always includes the nodes, even with noValueOnSuccess.
                boolean omitNodes = request.noValueOnSuccess() && event.node() != null;
                int status = event.isCreation() ? 201 : 200;
                yield new KeyResponse(status, event.index(), KeyJson.encodeEvent(event, omitNodes));
            }
            case Rejection rejection -> throw KeyException.of(rejection);
            case V2Result other -> throw new IllegalStateException("unexpected result " + other);
        };
    }
}
