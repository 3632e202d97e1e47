package io.quorate.etcdctl.v2;

import io.quorate.api.common.JsonReader;
import io.quorate.cli.Command;
import io.quorate.cli.Invocation;
import io.quorate.cli.flag.Flag;
import io.quorate.cli.terminal.ExitException;
import io.quorate.cli.terminal.Terminal;

import java.time.Duration;
import java.util.List;

/** The v2 {@code cluster-health} command. */
final class V2HealthCommand {
    private static final Duration CHECK_INTERVAL = Duration.ofSeconds(10);

    private final V2Context context;
    private final V2Client client;
    private final Terminal terminal;

    private V2HealthCommand(V2Context context) {
        this.context = context;
        this.client = context.connectWithoutSync();
        this.terminal = context.terminal();
    }

    static Command command() {
        return Command.leaf(
                "cluster-health",
                "check the health of the etcd cluster",
                V2HealthCommand::run,
                Flag.bool("forever", "forever check the health every 10 second until CTRL+C")
                        .withShorthand("f"));
    }

    private static void run(Invocation invocation) {
        boolean forever = invocation.flags().getBoolean("forever");
        V2HealthCommand command = new V2HealthCommand(new V2Context(invocation));
        List<V2Member> members = command.listMembers();
        if (!forever) {
            if (command.checkCluster(members)) return;
            throw ExitException.silently(V2Context.UNHEALTHY);
        }
        try (var _ = new ExitOnSignal(invocation.terminal())) {
            while (true) {
                command.checkCluster(members);
                invocation.terminal().println("\nnext check after 10 second...\n");
                invocation.terminal().flush();
                sleepUntilNextCheck();
            }
        }
    }

    private static void sleepUntilNextCheck() {
        try {
            Thread.sleep(CHECK_INTERVAL);
        } catch (InterruptedException e) {
            throw ExitException.silently(ExitException.SUCCESS);
        }
    }

    private List<V2Member> listMembers() {
        try {
            return V2Member.list(client, context.timeout());
        } catch (V2Exception e) {
            terminal.println("cluster may be unhealthy: failed to list members");
            throw V2Context.toExitException(V2Context.SERVER_ERROR, e);
        }
    }

    /**
     * Prints the health of each member and of the cluster, and returns whether all members are
     * healthy.
     */
    private boolean checkCluster(List<V2Member> members) {
        long healthyCount = members.stream().filter(this::checkMember).count();
        boolean allHealthy = healthyCount == members.size();
        terminal.println(
                "cluster is "
                        + (allHealthy
                                ? "healthy"
                                : healthyCount == 0 ? "unavailable" : "degraded"));
        return allHealthy;
    }

    private boolean checkMember(V2Member member) {
        String label = "member " + member.id();
        if (member.clientUrls().isEmpty()) {
            terminal.println(label + " is unreachable: no available published client urls");
            return false;
        }
        for (String url : member.clientUrls()) {
            try {
                boolean healthy =
                        V2Client.parseBody(client.getHealth(url), V2HealthCommand::parseHealth);
                terminal.println(
                        healthy
                                ? label + " is healthy: got healthy result from " + url
                                : label + " is unhealthy: got unhealthy result from " + url);
                return healthy;
            } catch (V2Exception e) {
                terminal.println(
                        "failed to check the health of "
                                + label
                                + " on "
                                + url
                                + ": Get \""
                                + url
                                + "/health\": "
                                + e.getMessage());
            }
        }
        terminal.println(
                label
                        + " is unreachable: ["
                        + String.join(" ", member.clientUrls())
                        + "] are all unreachable");
        return false;
    }

    /** Parses a health response. Servers before etcd 3.3 send a boolean instead of a string. */
    private static boolean parseHealth(JsonReader json) {
        boolean healthy = false;
        for (boolean hasNext = json.beginObject(); hasNext; hasNext = json.moreFields()) {
            if (!json.name().equals("health")) {
                json.skip();
            } else {
                boolean quoted = json.kind() == JsonReader.Kind.STRING;
                healthy = (quoted ? json.string() : json.literal()).equals("true");
            }
        }
        return healthy;
    }
}
