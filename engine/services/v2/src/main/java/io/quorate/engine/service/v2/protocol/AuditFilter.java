package io.quorate.engine.service.v2.protocol;

import io.quorate.api.common.Latin1Strings;
import io.quorate.api.http.HttpRequest;
import io.quorate.engine.service.pipeline.AuditEvent;
import io.quorate.engine.service.policy.AuditTargets;

import jakarta.ws.rs.container.ContainerRequestContext;
import jakarta.ws.rs.container.ContainerResponseContext;
import jakarta.ws.rs.container.ContainerResponseFilter;

import java.util.Set;

/**
 * Describes a request to the audit step of the pipeline when its response is sent. A watch is
 * audited when it starts.
 */
public final class AuditFilter implements ContainerResponseFilter {
    private static final int UNAUTHORIZED = 401;
    private static final String KEYS_PATH = "/v2/keys";
    private static final Set<String> READ_METHODS = Set.of("GET", "HEAD", "OPTIONS");

    private final V2Backend backend;

    public AuditFilter(V2Backend backend) {

        this.backend = backend;
    }

    @Override
    public void filter(ContainerRequestContext request, ContainerResponseContext response) {
        String index = response.getHeaderString(V2Backend.INDEX_HEADER);
        audit(
                V2RequestContext.of(request),
                response.getStatus(),
                index == null ? 0 : Long.parseUnsignedLong(index));
    }

    /**
     * Audits a request if the audit policy covers it.
     *
     * @param index the v2 store index of the response; 0 if there is none
     */
    public void audit(V2RequestContext requestContext, int status, long index) {
        boolean isWrite = !READ_METHODS.contains(requestContext.head().method());
        backend.context(requestContext)
                .audit(
                        isWrite,
                        status == UNAUTHORIZED,
                        () -> describe(requestContext, status, index));
    }

    private static AuditEvent describe(V2RequestContext requestContext, int status, long index) {
        HttpRequest head = requestContext.head();
        String path = PercentEncoding.decodePathToLatin1(head.path());
        boolean isKeyRequest = path.startsWith(KEYS_PATH + "/");
        AuditTargets targets = new AuditTargets();
        if (isKeyRequest) targets.addKey(Latin1Strings.toArray(path.substring(KEYS_PATH.length())));
        // Record the user name that failed authentication or authorization.
        if (status == UNAUTHORIZED) {
            requestContext.claimedUser().ifPresent(name -> targets.add("user", name));
        }
        String resource =
                isKeyRequest ? KEYS_PATH : AuditTargets.truncate(Latin1Strings.decodeUtf8(path));
        return new AuditEvent(
                AuditTargets.truncate(head.method()) + " " + resource,
                targets,
                index,
                Integer.toString(status),
                requestContext.error());
    }
}
