package io.quorate.engine.service.v2.keys;

import io.quorate.engine.service.policy.RequestLimiter;
import io.quorate.engine.service.policy.RequestLimiter.Permit;
import io.quorate.engine.service.policy.RequestLimiter.RequestInfo;
import io.quorate.engine.service.v2.protocol.KeyException;
import io.quorate.engine.service.v2.protocol.KeyRequest;
import io.quorate.engine.service.v2.protocol.LocalMember;
import io.quorate.engine.service.v2.protocol.RequestError;
import io.quorate.engine.service.v2.protocol.V2RequestContext;
import io.quorate.engine.state.model.EtcdError;

import java.nio.charset.StandardCharsets;
import java.util.Optional;
import java.util.function.Function;
import java.util.function.LongConsumer;

/** Applies the rate limits to key requests. Watches are exempt. */
public final class KeyRateLimiter {
    private final Optional<RequestLimiter> limiter;
    private final LocalMember member;

    public KeyRateLimiter(Optional<RequestLimiter> limiter, LocalMember member) {
        this.limiter = limiter;
        this.member = member;
    }

    /**
     * Runs a request once the limiter admits it.
     *
     * @param handler receives a callback to which it reports the bytes of a streamed response as
     *     they are sent
     * @throws KeyException if the limiter rejects it
     */
    KeyResponse runWithPermit(
            V2RequestContext requestContext,
            KeyRequest request,
            Function<LongConsumer, KeyResponse> handler) {
        if (limiter.isEmpty()) return handler.apply(bytes -> {});
        RequestInfo info = new KeyRequestInfo(member, requestContext.user(), request);
        try (Permit permit =
                limiter.get().acquire(info).orElseThrow(KeyRateLimiter::tooManyRequests)) {
            KeyResponse response = handler.apply(permit::recordResponse);
            permit.recordResponse(response.json().length);
            return response;
        }
    }

    private record KeyRequestInfo(LocalMember member, String user, KeyRequest request)
            implements RequestInfo {
        @Override
        public boolean hasRole(String role) {
            return member.node().state().auth().hasRole(user, role);
        }

        @Override
        public boolean touchesPrefix(byte[] prefix) {
            return request.key().startsWith(new String(prefix, StandardCharsets.UTF_8));
        }

        @Override
        public long bytes() {
            return request.key().length() + request.value().length();
        }
    }

    /** Returns the error that etcd reports when it limits requests. */
    private static KeyException tooManyRequests() {
        return KeyException.ofRequestError(
                RequestError.RAFT, EtcdError.TOO_MANY_REQUESTS.message());
    }
}
