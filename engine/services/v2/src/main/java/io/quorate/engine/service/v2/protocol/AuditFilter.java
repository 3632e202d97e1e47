package io.quorate.engine.service.v2.protocol;

import io.grpc.Attributes;
import io.grpc.Grpc;
import io.quorate.api.common.Latin1Strings;
import io.quorate.api.http.ConnectionAttributes;
import io.quorate.api.http.HttpRequest;
import io.quorate.engine.service.policy.AuditTargets;
import io.quorate.engine.service.policy.AuditTrail;
import io.quorate.engine.service.policy.ClientInfo;
import io.quorate.spi.audit.AuditRecord;

import jakarta.ws.rs.container.ContainerRequestContext;
import jakarta.ws.rs.container.ContainerResponseContext;
import jakarta.ws.rs.container.ContainerResponseFilter;

import java.time.temporal.ChronoUnit;
import java.util.Set;

/** Writes an audit record when a response is sent. A watch is audited when it starts. */
public final class AuditFilter implements ContainerResponseFilter {
    private static final String KEYS_PATH = "/v2/keys";
    private static final Set<String> READ_METHODS = Set.of("GET", "HEAD", "OPTIONS");

    private final AuditTrail trail;
    private final LocalMember member;

    public AuditFilter(AuditTrail trail, LocalMember member) {
        this.trail = trail;
        this.member = member;
    }

    @Override
    public void filter(ContainerRequestContext request, ContainerResponseContext response) {
        String index = response.getHeaderString(LocalMember.INDEX_HEADER);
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
        HttpRequest head = requestContext.head();
        boolean denied = status == 401;
        if (!trail.shouldAudit(!READ_METHODS.contains(head.method()), denied)) return;
        String path = PercentEncoding.decodePathToLatin1(head.path());
        boolean isKeyRequest = path.startsWith(KEYS_PATH + "/");
        AuditTargets targets = new AuditTargets();
        if (isKeyRequest) targets.addKey(Latin1Strings.toArray(path.substring(KEYS_PATH.length())));
        // Record the user name that failed authentication or authorization.
        if (denied) requestContext.claimedUser().ifPresent(name -> targets.add("user", name));
        Attributes connectionAttributes = head.attributes();
        ClientInfo client =
                ClientInfo.of(
                        connectionAttributes.get(Grpc.TRANSPORT_ATTR_REMOTE_ADDR),
                        connectionAttributes.get(ConnectionAttributes.CERTIFICATES));
        trail.add(
                new AuditRecord(
                        member.now().truncatedTo(ChronoUnit.MILLIS),
                        requestContext.user(),
                        client.certificate(),
                        client.address(),
                        AuditTargets.truncate(head.method())
                                + " "
                                + (isKeyRequest
                                        ? KEYS_PATH
                                        : AuditTargets.truncate(Latin1Strings.decodeUtf8(path))),
                        targets.targets(),
                        targets.omittedCount(),
                        index,
                        Integer.toString(status),
                        AuditTargets.truncate(requestContext.error())));
    }
}
