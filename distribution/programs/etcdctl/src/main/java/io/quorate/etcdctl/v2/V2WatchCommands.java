package io.quorate.etcdctl.v2;

import io.quorate.cli.Command;
import io.quorate.cli.Invocation;
import io.quorate.cli.flag.Flag;
import io.quorate.cli.terminal.Terminal;
import io.quorate.etcdctl.util.ChildProcess;
import io.quorate.etcdctl.v2.HttpExchange.V2Response;
import io.quorate.etcdctl.v2.V2Request.Parameters;

import java.util.List;
import java.util.Map;

/** The v2 {@code watch} and {@code exec-watch} commands. */
final class V2WatchCommands {
    private static final Flag AFTER_INDEX =
            Flag.integer("after-index", "watch after the given index");

    private final V2Client client;
    private final String key;
    private final boolean recursive;
    private long waitIndex;

    private V2WatchCommands(Invocation invocation, V2Client client, String key) {
        this.client = client;
        this.key = key;
        this.recursive = invocation.flags().getBoolean("recursive");
        long afterIndex = invocation.flags().getLong(AFTER_INDEX.name());
        this.waitIndex = afterIndex > 0 ? afterIndex + 1 : 0;
    }

    static List<Command> commands() {
        return List.of(
                Command.leaf(
                        "watch <key>",
                        "watch a key for changes",
                        V2WatchCommands::watch,
                        Flag.bool("forever", "forever watch a key until CTRL+C").withShorthand("f"),
                        AFTER_INDEX,
                        Flag.bool("recursive", "returns all values for key and child keys")
                                .withShorthand("r")),
                Command.leaf(
                        "exec-watch <key> <command> [args...]",
                        "watch a key for changes and exec an executable",
                        V2WatchCommands::execWatch,
                        AFTER_INDEX,
                        Flag.bool("recursive", "watch all values for key and child keys")
                                .withShorthand("r")));
    }

    private static void watch(Invocation invocation) {
        V2Context context = new V2Context(invocation);
        V2Client client = context.connect();
        if (invocation.arguments().isEmpty()) throw V2Context.missingArgumentError("key");
        V2WatchCommands watcher =
                new V2WatchCommands(invocation, client, invocation.arguments().getFirst());
        Terminal terminal = invocation.terminal();
        boolean forever = invocation.flags().getBoolean("forever");
        try (var _ = new ExitOnSignal(terminal)) {
            do {
                V2Event event = watcher.nextNonDirectoryEvent();
                if (watcher.recursive) {
                    terminal.println("[" + event.action() + "] " + event.node().key());
                }
                V2KeyCommands.print(context, event);
                terminal.flush();
            } while (forever);
        }
    }

    private V2Event nextNonDirectoryEvent() {
        V2Event event = nextEvent();
        while (event.node().directory()) event = nextEvent();
        return event;
    }

    /** Blocks until the next event. */
    private V2Event nextEvent() {
        Parameters query =
                new Parameters()
                        .with("recursive", recursive)
                        .with("wait", true)
                        .with("waitIndex", waitIndex);
        V2Request request = V2Request.get(query.appendTo(V2KeyCommands.keyUrlPath(key)));
        try {
            V2Response response = client.sendWithoutTimeout(request);
            // A member that shuts down ends the response with an empty body.
            while (response.body().isEmpty()) response = client.sendWithoutTimeout(request);
            V2Event event = V2Event.fromResponse(response);
            waitIndex = event.node().modifiedIndex() + 1;
            return event;
        } catch (V2Exception e) {
            throw V2Context.toExitException(V2Context.SERVER_ERROR, e);
        }
    }

    // ---- exec-watch

    private static void execWatch(Invocation invocation) {
        V2Context context = new V2Context(invocation);
        V2Client client = context.connect();
        List<String> args = invocation.arguments();
        int commandIndex = args.size() > 1 && args.get(1).equals("--") ? 2 : 1;
        if (args.size() <= commandIndex) {
            throw V2Context.missingArgumentError("key and command to exec");
        }
        V2WatchCommands watcher = new V2WatchCommands(invocation, client, args.getFirst());
        try (var _ = new ExitOnSignal(invocation.terminal())) {
            while (true) {
                V2Event event = watcher.nextEvent();
                if (event.node().directory()) {
                    invocation
                            .terminal()
                            .printlnErr("Ignored dir " + event.node().key() + " change");
                    continue;
                }
                // Run asynchronously, so that the command does not delay the next event.
                Thread.ofVirtual()
                        .start(() ->
                                runChildCommand(
                                        args.subList(commandIndex, args.size()),
                                        event,
                                        invocation.terminal()));
            }
        }
    }

    private static void runChildCommand(List<String> command, V2Event event, Terminal terminal) {
        try {
            ChildProcess.run(
                    command,
                    Map.of(
                            "ETCD_WATCH_ACTION",
                            event.action(),
                            "ETCD_WATCH_MODIFIED_INDEX",
                            Long.toString(event.node().modifiedIndex()),
                            "ETCD_WATCH_KEY",
                            event.node().key(),
                            "ETCD_WATCH_VALUE",
                            event.node().value()));
        } catch (ChildProcess.ExecException e) {
            terminal.printlnErr(e.getMessage());
            Runtime.getRuntime().halt(V2Context.ERROR);
        }
    }
}
