package io.quorate.engine.v2;

import io.grpc.Attributes;
import io.grpc.Grpc;
import io.quorate.api.grpc.GrpcPeer;
import io.quorate.api.grpc.HttpRequest;
import io.quorate.api.text.Bytes;
import io.quorate.engine.calls.AuditTrail;
import io.quorate.engine.calls.Client;
import io.quorate.engine.calls.Targets;
import io.quorate.spi.audit.AuditRecord;

import jakarta.ws.rs.container.ContainerRequestContext;
import jakarta.ws.rs.container.ContainerResponseContext;
import jakarta.ws.rs.container.ContainerResponseFilter;

import java.time.temporal.ChronoUnit;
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
        String index = answer.getHeaderString(Replica.INDEX);
        answered(
                Call.of(request),
                answer.getStatus(),
                index == null ? 0 : Long.parseUnsignedLong(index));
    }

    /**
     * Tells of a request, if the log wants those of its kind.
     *
     * @param index of the tree that the answer is about; 0 for none
     */
    void answered(Call call, int status, long index) {
        HttpRequest head = call.head();
        boolean refused = status == 401;
        if (!trail.wants(!READS.contains(head.method()), refused)) return;
        String path = PercentCode.pathBytes(head.path());
        boolean isKey = path.startsWith(KEYS + "/");
        Targets targets = new Targets();
        if (isKey) targets.key(Bytes.toArray(path.substring(KEYS.length())));
        // Whom a client was not believed to be.
        if (refused) call.claimed().ifPresent(name -> targets.add("user", name));
        Attributes connection = head.attributes();
        Client client =
                Client.of(
                        connection.get(Grpc.TRANSPORT_ATTR_REMOTE_ADDR),
                        connection.get(GrpcPeer.CERTIFICATES));
        trail.add(
                new AuditRecord(
                        replica.now().truncatedTo(ChronoUnit.MILLIS),
                        call.user(),
                        client.certificate(),
                        client.address(),
                        head.method() + " " + (isKey ? KEYS : Targets.cut(Bytes.toText(path))),
                        targets.list(),
                        targets.further(),
                        index,
                        Integer.toString(status),
                        ""));
    }
}
