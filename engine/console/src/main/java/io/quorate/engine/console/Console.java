package io.quorate.engine.console;

import io.quorate.api.grpc.HeaderFields;
import io.quorate.api.grpc.HttpCall;
import io.quorate.api.grpc.HttpCalls;
import io.quorate.api.grpc.HttpReply;
import io.quorate.api.grpc.HttpRequest;
import io.quorate.engine.front.Host;
import io.quorate.engine.front.Installation;
import io.quorate.engine.state.StateMachine;

import java.time.InstantSource;
import java.util.List;
import java.util.Map;
import java.util.Set;

/**
 * Sends a request on its way: to a file, to a question, or to the v3 API. The console has no way of
 * its own to change something, so every change is checked, limited and audited as any client's.
 * Thread-safe.
 */
final class Console {
    private static final String ASK = "/ask/";

    /** The calls that the pages make. The console is no gateway for the others. */
    private static final Set<String> V3_CALLS =
            Set.of(
                    "/v3/auth/authenticate",
                    "/v3/cluster/member/add",
                    "/v3/kv/compaction",
                    "/v3/kv/range",
                    "/v3/kv/txn",
                    "/v3/maintenance/defragment",
                    "/v3/maintenance/snapshot",
                    "/v3/maintenance/transfer-leadership",
                    "/v3/watch");

    private static final HeaderFields NO_STORE = HeaderFields.of("Cache-Control", "no-store");

    private final Assets assets = new Assets();
    private final OwnOrigin origin;
    private final HttpCalls v3;
    private final Map<String, Question> questions;
    private final Desk desk;

    Console(Host host) {
        Installation installation = host.installation().get();
        InstantSource clock = InstantSource.system();
        this.origin = new OwnOrigin(installation.hostNames());
        this.v3 = host.v3().get();
        this.questions = questions(host, installation, clock);
        this.desk = new Desk(host, clock);
    }

    private static Map<String, Question> questions(
            Host host, Installation installation, InstantSource clock) {
        StateMachine state = host.node().state();
        var cluster = new ClusterPicture(host.node(), installation, clock);
        var metrics = new MetricTexts(host.metrics());
        return Map.ofEntries(
                Map.entry("session", Accounts::session),
                Map.entry("accounts", Accounts::list),
                Map.entry("may", Accounts::may),
                Map.entry("cluster", inquiry -> cluster.take()),
                Map.entry("load", inquiry -> metrics.ofLoad()),
                Map.entry("children", new Children(state)),
                Map.entry("search", new Search(state)),
                Map.entry("history", new KeyHistory(state)),
                Map.entry("large", new LargePrefixes(state)),
                Map.entry("busy", new BusyPrefixes(state)),
                Map.entry("leases", new LeaseList(host.node())),
                Map.entry("queues", new Queues(state)),
                Map.entry("support", new Support(installation, cluster, metrics, clock)));
    }

    HttpCall open(HttpRequest request, HttpReply reply) {
        reply.add(OwnOrigin.POLICY);
        String path = request.path().substring(ConsoleFrontEnd.PATH.length());
        try {
            origin.requireKnownHost(request);
            if (request.method().equals("GET")) return assets.open(path, request, reply);
            origin.requireOwnPage(request);
            reply.add(NO_STORE);
            if (V3_CALLS.contains(path)) return v3.open(moved(request, path), reply);
            Question question =
                    path.startsWith(ASK) ? questions.get(path.substring(ASK.length())) : null;
            if (question == null) throw Refusal.notFound();
            return new QuestionCall(desk, question, request, reply);
        } catch (Refusal refusal) {
            return HttpCall.answered(() -> refusal.sendTo(reply));
        }
    }

    private static HttpRequest moved(HttpRequest request, String path) {
        String token = request.header("authorization");
        List<String> fields = token.isEmpty() ? List.of() : List.of("authorization", token);
        return new HttpRequest("POST", path, fields, request.attributes());
    }
}
