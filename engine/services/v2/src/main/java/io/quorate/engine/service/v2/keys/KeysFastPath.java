package io.quorate.engine.service.v2.keys;

import io.quorate.api.http.HttpRequest;
import io.quorate.api.http.HttpResponseWriter;
import io.quorate.api.jersey.FastPath;
import io.quorate.api.jersey.RawRequest;
import io.quorate.engine.service.v2.protocol.AuditFilter;
import io.quorate.engine.service.v2.protocol.KeyException;
import io.quorate.engine.service.v2.protocol.KeyRequest;
import io.quorate.engine.service.v2.protocol.V2Backend;
import io.quorate.engine.service.v2.protocol.V2RequestContext;
import io.quorate.engine.v2store.V2Path;

import java.util.Set;

/**
 * Serves key reads and writes with canonical paths directly, bypassing Jersey, because they need
 * neither routing nor a redirect (ADR 18). Watches, other methods, and paths with escapes or empty
 * segments are left to {@link KeysResource}.
 */
public final class KeysFastPath implements FastPath {
    private static final Set<String> METHODS = Set.of("GET", "PUT", "POST", "DELETE");

    private final V2Backend backend;
    private final KeyService keyService;
    private final AuditFilter auditFilter;

    public KeysFastPath(V2Backend backend, KeyService keyService, AuditFilter auditFilter) {
        this.backend = backend;
        this.keyService = keyService;
        this.auditFilter = auditFilter;
    }

    @Override
    public boolean tryHandle(RawRequest request, HttpResponseWriter writer) {
        if (!isEligible(request.head())) return false;
        V2RequestContext call = new V2RequestContext(request);
        KeyResponse response;
        try {
            KeyRequest keyRequest = KeyRequest.of(call, backend);
            if (keyRequest.isWatch()) return false;
            response = serve(call, keyRequest);
        } catch (KeyException failure) {
            response = KeyResponse.of(failure);
        } catch (RuntimeException e) {
            auditFilter.audit(call, 500, 0);
            throw e;
        }
        auditFilter.audit(call, response.status(), response.index());
        response.send(backend, writer);
        return true;
    }

    private static boolean isEligible(HttpRequest head) {
        String path = head.path();
        return METHODS.contains(head.method())
                && path.startsWith(KeyRequest.PREFIX + "/")
                && path.indexOf('%') < 0
                && V2Path.clean(path).equals(path);
    }

    private KeyResponse serve(V2RequestContext call, KeyRequest keyRequest) {
        return switch (call.head().method()) {
            case "PUT" -> keyService.write(call, keyRequest, keyRequest.toPutCommand());
            case "POST" -> keyService.write(call, keyRequest, keyRequest.toPostCommand());
            case "DELETE" -> keyService.write(call, keyRequest, keyRequest.toDeleteCommand());
            default -> keyService.read(call, keyRequest);
        };
    }
}
