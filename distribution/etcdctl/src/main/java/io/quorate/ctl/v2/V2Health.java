package io.quorate.ctl.v2;

import io.quorate.api.text.JsonReader;
import io.quorate.cli.Command;
import io.quorate.cli.Exit;
import io.quorate.cli.Flag;
import io.quorate.cli.Invocation;
import io.quorate.cli.Terminal;

import java.time.Duration;
import java.util.List;

/** {@code cluster-health} (C2-19). */
final class V2Health {
    private static final Duration PAUSE = Duration.ofSeconds(10);

    private final V2Session session;
    private final V2Cluster cluster;
    private final Terminal terminal;

    private V2Health(V2Session session) {
        this.session = session;
        this.cluster = session.unsynced();
        this.terminal = session.terminal();
    }

    static Command command() {
        return Command.leaf(
                "cluster-health",
                "check the health of the etcd cluster",
                V2Health::run,
                Flag.toggle("forever", "forever check the health every 10 second until CTRL+C")
                        .withLetter("f"));
    }

    private static void run(Invocation call) {
        boolean forever = call.flags().on("forever");
        V2Health health = new V2Health(new V2Session(call));
        List<V2Member> members = health.members();
        if (!forever) {
            if (health.check(members)) return;
            throw Exit.silently(V2Session.NOT_HEALTHY);
        }
        try (var _ = new UntilSignal(call.terminal())) {
            while (true) {
                health.check(members);
                call.terminal().line("\nnext check after 10 second...\n");
                call.terminal().flush();
                pause();
            }
        }
    }

    private static void pause() {
        try {
            Thread.sleep(PAUSE);
        } catch (InterruptedException e) {
            throw Exit.silently(Exit.SUCCESS);
        }
    }

    private List<V2Member> members() {
        try {
            return V2Member.list(cluster, session.timeout());
        } catch (V2Failure e) {
            terminal.line("cluster may be unhealthy: failed to list members");
            throw V2Session.failed(V2Session.REFUSED, e);
        }
    }

    /** Whether all members are healthy. */
    private boolean check(List<V2Member> members) {
        long healthy = members.stream().filter(this::isHealthy).count();
        boolean all = healthy == members.size();
        terminal.line(
                "cluster is " + (all ? "healthy" : healthy == 0 ? "unavailable" : "degraded"));
        return all;
    }

    private boolean isHealthy(V2Member member) {
        String who = "member " + member.id();
        if (member.clientUrls().isEmpty()) {
            terminal.line(who + " is unreachable: no available published client urls");
            return false;
        }
        for (String url : member.clientUrls()) {
            try {
                boolean healthy = V2Cluster.read(cluster.health(url), V2Health::read);
                terminal.line(
                        healthy
                                ? who + " is healthy: got healthy result from " + url
                                : who + " is unhealthy: got unhealthy result from " + url);
                return healthy;
            } catch (V2Failure e) {
                terminal.line(
                        "failed to check the health of "
                                + who
                                + " on "
                                + url
                                + ": Get \""
                                + url
                                + "/health\": "
                                + e.getMessage());
            }
        }
        terminal.line(
                who
                        + " is unreachable: ["
                        + String.join(" ", member.clientUrls())
                        + "] are all unreachable");
        return false;
    }

    /** Servers before 3.3 say it without quotes. */
    private static boolean read(JsonReader json) {
        boolean healthy = false;
        for (boolean more = json.beginObject(); more; more = json.moreFields()) {
            if (!json.name().equals("health")) {
                json.skip();
            } else {
                boolean text = json.kind() == JsonReader.Kind.TEXT;
                healthy = (text ? json.text() : json.word()).equals("true");
            }
        }
        return healthy;
    }
}
