package io.quorate.engine.service.v2.keys;

import io.quorate.api.http.HttpRequest;
import io.quorate.api.http.HttpResponseWriter;
import io.quorate.api.jersey.FastPath;
import io.quorate.api.jersey.RawRequest;
import io.quorate.engine.service.v2.protocol.AuditFilter;
import io.quorate.engine.service.v2.protocol.KeyException;
import io.quorate.engine.service.v2.protocol.KeyRequest;
import io.quorate.engine.service.v2.protocol.LocalMember;
import io.quorate.engine.service.v2.protocol.V2Call;
import io.quorate.engine.v2store.V2Path;

import java.util.Optional;
import java.util.Set;

/**
 * Serves key reads and writes with canonical paths directly, bypassing Jersey, because they need
 * neither routing nor a redirect (ADR 18). Watches, other methods, and paths with escapes or empty
 * segments are left to {@link KeysResource}.
 */
public final class KeysFastPath implements FastPath {
    private static final Set<String> METHODS = Set.of("GET", "PUT", "POST", "DELETE");

    private final LocalMember member;
    private final KeyService keys;
    private final Optional<AuditFilter> audit;

    public KeysFastPath(LocalMember member, KeyService keys, Optional<AuditFilter> audit) {
        this.member = member;
        this.keys = keys;
        this.audit = audit;
    }

    @Override
    public boolean tryHandle(RawRequest request, HttpResponseWriter reply) {
        if (!isPlain(request.head())) return false;
        V2Call call = new V2Call(request);
        KeyResponse response;
        try {
            KeyRequest keyRequest = KeyRequest.of(call, member.epochNanos());
            if (keyRequest.isWatch()) return false;
            response = serve(call, keyRequest);
        } catch (KeyException failure) {
            response = KeyResponse.of(failure);
        } catch (RuntimeException e) {
            audit(call, 500, 0);
            throw e;
        }
        audit(call, response.status(), response.index());
        response.send(member, reply);
        return true;
    }

    private static boolean isPlain(HttpRequest head) {
        String path = head.path();
        return METHODS.contains(head.method())
                && path.startsWith(KeyRequest.PREFIX + "/")
                && path.indexOf('%') < 0
                && V2Path.clean(path).equals(path);
    }

    private KeyResponse serve(V2Call call, KeyRequest keyRequest) {
        return switch (call.head().method()) {
            case "PUT" -> keys.write(call, keyRequest, keyRequest.put());
            case "POST" -> keys.write(call, keyRequest, keyRequest.post());
            case "DELETE" -> keys.write(call, keyRequest, keyRequest.delete());
            default -> keys.read(call, keyRequest);
        };
    }

    private void audit(V2Call call, int status, long index) {
        if (audit.isPresent()) audit.get().audit(call, status, index);
    }
}
