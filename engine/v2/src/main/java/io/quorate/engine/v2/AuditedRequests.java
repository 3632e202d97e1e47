package io.quorate.engine.v2;

import io.quorate.api.rest.Resources;
import io.quorate.api.text.Bytes;
import io.quorate.engine.calls.AuditTrail;
import io.quorate.engine.calls.Client;
import io.quorate.engine.calls.Targets;
import io.quorate.spi.audit.AuditRecord;

import jakarta.ws.rs.container.ContainerRequestContext;
import jakarta.ws.rs.container.ContainerResponseContext;
import jakarta.ws.rs.container.ContainerResponseFilter;

import java.net.SocketAddress;
import java.security.cert.Certificate;
import java.time.temporal.ChronoUnit;
import java.util.List;
import java.util.Set;

/** Tells the audit log of requests when they are answered; of a wait when it begins. */
final class AuditedRequests implements ContainerResponseFilter {
    private static final String KEYS = "/v2/keys";
    private static final Set<String> READS = Set.of("GET", "HEAD", "OPTIONS");

    private final AuditTrail trail;
    private final Replica replica;

    AuditedRequests(AuditTrail trail, Replica replica) {
        this.trail = trail;
        this.replica = replica;
    }

    @Override
    public void filter(ContainerRequestContext request, ContainerResponseContext answer) {
        int status = answer.getStatus();
        boolean refused = status == 401;
        if (!trail.wants(!READS.contains(request.getMethod()), refused)) return;
        String path = PercentCode.pathBytes(request.getUriInfo().getRequestUri().getRawPath());
        boolean isKey = path.startsWith(KEYS + "/");
        Targets targets = new Targets();
        if (isKey) targets.key(Bytes.toArray(path.substring(KEYS.length())));
        // Whom a client was not believed to be.
        if (refused && request.getProperty(Access.CLAIMED) instanceof String name) {
            targets.add("user", name);
        }
        Client client = client(request);
        String index = answer.getHeaderString(Replica.INDEX);
        trail.add(
                new AuditRecord(
                        replica.now().truncatedTo(ChronoUnit.MILLIS),
                        request.getProperty(Access.USER) instanceof String user ? user : "",
                        client.certificate(),
                        client.address(),
                        request.getMethod()
                                + " "
                                + (isKey ? KEYS : Targets.cut(Bytes.toText(path))),
                        targets.list(),
                        targets.further(),
                        index == null ? 0 : Long.parseUnsignedLong(index),
                        Integer.toString(status),
                        ""));
    }

    @SuppressWarnings("unchecked")
    private static Client client(ContainerRequestContext request) {
        return Client.of(
                (SocketAddress) request.getProperty(Resources.ADDRESS),
                (List<Certificate>) request.getProperty(Resources.CERTIFICATES));
    }
}
