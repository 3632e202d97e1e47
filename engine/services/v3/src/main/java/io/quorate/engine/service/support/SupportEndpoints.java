package io.quorate.engine.service.support;

import io.helidon.http.Status;
import io.helidon.webserver.http.HttpRules;
import io.helidon.webserver.http.HttpService;
import io.helidon.webserver.http.ServerRequest;
import io.helidon.webserver.http.ServerResponse;
import io.quorate.engine.node.Cluster;
import io.quorate.engine.state.model.EtcdException;
import io.quorate.engine.state.model.Member;

import java.util.Optional;
import java.util.concurrent.CompletionException;

/** The peer endpoints through which a {@link SupportCollector} reaches the other members. */
public final class SupportEndpoints implements HttpService {
    private final SupportCollector collector;
    private final Cluster cluster;

    public SupportEndpoints(SupportCollector collector, Cluster cluster) {
        this.collector = collector;
        this.cluster = cluster;
    }

    @Override
    public void routing(HttpRules rules) {
        rules.get(SupportCollector.REPORT_PATH, this::sendReport);
        rules.get(SupportCollector.TICKET_PATH, this::confirmTicket);
    }

    private void sendReport(ServerRequest request, ServerResponse response) {
        String from = request.query().first("from").orElse("");
        String ticket = ticketOf(request);
        Optional<Member> requester =
                cluster.membership().members().stream()
                        .filter(member -> Long.toHexString(member.id()).equals(from))
                        .findAny();
        if (requester.isEmpty() || !ticket.matches("[0-9a-f]{32}")) {
            response.status(Status.FORBIDDEN_403).send("only a member can ask for a report");
            return;
        }
        try {
            response.send(collector.reportFor(requester.get(), ticket));
        } catch (CompletionException e) {
            response.status(Status.FORBIDDEN_403)
                    .send("the requesting member has not confirmed the request");
        } catch (EtcdException e) {
            response.status(Status.SERVICE_UNAVAILABLE_503).send(e.error().message());
        }
    }

    private void confirmTicket(ServerRequest request, ServerResponse response) {
        response.status(
                        collector.isOpenTicket(ticketOf(request))
                                ? Status.OK_200
                                : Status.FORBIDDEN_403)
                .send();
    }

    private static String ticketOf(ServerRequest request) {
        return request.query().first("ticket").orElse("");
    }
}
