package io.quorate.etcdctl.v2;

import io.quorate.cli.Command;
import io.quorate.cli.Invocation;
import io.quorate.cli.flag.Flag;
import io.quorate.cli.terminal.ExitException;
import io.quorate.cli.terminal.Terminal;
import io.quorate.etcdctl.v2.V2Request.Parameters;

import java.io.IOException;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.List;

/** The v2 commands for keys and directories. */
final class V2KeyCommands {
    private static final String KEYS_PATH = "/v2/keys";
    private static final Flag TTL = Flag.integer("ttl", "key time-to-live in seconds");
    private static final Flag SORT = Flag.bool("sort", "returns result in sorted order");
    private static final Flag QUORUM =
            Flag.bool("quorum", "require quorum for get request").withShorthand("q");

    private static final String SET_DESCRIPTION =
            """
            Set sets the value of a key.

            When <value> begins with '-', <value> is interpreted as a flag.
            Insert '--' for workaround:

            $ set -- <key> <value>\
            """;

    private V2KeyCommands() {}

    /** The {@code prevExist} precondition of a write. */
    private enum PrevExist {
        ANY,
        YES,
        NO
    }

    static List<Command> commands() {
        return List.of(
                Command.leaf(
                        "mk <key> <value>",
                        "make a new key with a given value",
                        V2KeyCommands::create,
                        Flag.bool("in-order", "create in-order key under directory <key>"),
                        TTL),
                Command.leaf(
                        "mkdir <key>",
                        "make a new directory",
                        invocation -> putDirectory(invocation, PrevExist.NO),
                        TTL),
                Command.leaf(
                        "rm <key>",
                        "remove a key or a directory",
                        V2KeyCommands::remove,
                        Flag.bool(
                                "dir",
                                "removes the key if it is an empty directory or a key-value pair"),
                        Flag.bool(
                                        "recursive",
                                        "removes the key and all child keys(if it is a directory)")
                                .withShorthand("r"),
                        Flag.string("with-value", "previous value"),
                        Flag.integer("with-index", "previous index")),
                Command.leaf(
                        "rmdir <key>",
                        "removes the key if it is an empty directory or a key-value pair",
                        invocation -> remove(invocation, new Parameters().with("dir", true))),
                Command.leaf(
                        "get <key>",
                        "retrieve the value of a key",
                        V2KeyCommands::get,
                        SORT,
                        QUORUM),
                Command.leaf(
                        "ls [key]",
                        "retrieve a directory",
                        V2KeyCommands::list,
                        SORT,
                        Flag.bool(
                                        "recursive",
                                        "returns all key names recursively for the given path")
                                .withShorthand("r"),
                        Flag.bool("p", "append slash (/) to directories"),
                        QUORUM),
                Command.leaf(
                                "set <key> <value>",
                                "set the value of a key",
                                V2KeyCommands::set,
                                TTL,
                                Flag.string("swap-with-value", "previous value"),
                                Flag.integer("swap-with-index", "previous index"))
                        .withDescription(SET_DESCRIPTION),
                Command.leaf(
                        "setdir <key>",
                        "create a new directory or update an existing directory TTL",
                        invocation -> putDirectory(invocation, PrevExist.ANY),
                        TTL),
                Command.leaf(
                        "update <key> <value>",
                        "update an existing key with a given value",
                        invocation -> put(invocation, PrevExist.YES, new Parameters()),
                        TTL),
                Command.leaf(
                        "updatedir <key> <value>",
                        "update an existing directory",
                        invocation -> putDirectory(invocation, PrevExist.YES),
                        TTL));
    }

    // ---- writes

    private static void set(Invocation invocation) {
        Parameters query =
                new Parameters()
                        .withUnlessDefault(
                                "", "prevValue", invocation.flags().getString("swap-with-value"))
                        .withUnlessDefault(
                                0L, "prevIndex", invocation.flags().getLong("swap-with-index"));
        put(invocation, PrevExist.ANY, query);
    }

    private static void create(Invocation invocation) {
        if (!invocation.flags().getBoolean("in-order")) {
            put(invocation, PrevExist.NO, new Parameters());
            return;
        }
        V2Context context = new V2Context(invocation);
        V2Client client = context.connect();
        String path = keyUrlPath(keyArgument(context));
        Parameters form = ttlForm(context).with("value", valueArgument(context));
        print(context, execute(context, client, V2Request.form("POST", path, form, true)));
    }

    private static void put(Invocation invocation, PrevExist prevExist, Parameters query) {
        V2Context context = new V2Context(invocation);
        V2Client client = context.connect();
        String path = keyUrlPath(keyArgument(context));
        Parameters form = ttlForm(context).with("value", valueArgument(context));
        boolean atMostOnce = prevExist == PrevExist.NO || !query.toString().isEmpty();
        String pathWithQuery = addPrevExist(prevExist, query).appendTo(path);
        print(
                context,
                execute(context, client, V2Request.form("PUT", pathWithQuery, form, atMostOnce)));
    }

    private static void putDirectory(Invocation invocation, PrevExist prevExist) {
        V2Context context = new V2Context(invocation);
        V2Client client = context.connect();
        String path = keyUrlPath(keyArgument(context));
        String pathWithQuery =
                addPrevExist(prevExist, new Parameters().with("dir", true)).appendTo(path);
        boolean atMostOnce = prevExist == PrevExist.NO;
        execute(
                context,
                client,
                V2Request.form("PUT", pathWithQuery, ttlForm(context), atMostOnce));
    }

    private static Parameters addPrevExist(PrevExist prevExist, Parameters query) {
        return switch (prevExist) {
            case ANY -> query;
            case YES -> query.with("prevExist", true);
            case NO -> query.with("prevExist", false);
        };
    }

    private static Parameters ttlForm(V2Context context) {
        return new Parameters()
                .withUnlessDefault(0L, "ttl", Math.max(0, context.flags().getLong("ttl")));
    }

    private static void remove(Invocation invocation) {
        Parameters query =
                new Parameters()
                        .withUnlessDefault(
                                "", "prevValue", invocation.flags().getString("with-value"))
                        .withUnlessDefault(
                                0L, "prevIndex", invocation.flags().getLong("with-index"))
                        .withUnlessDefault(false, "dir", invocation.flags().getBoolean("dir"))
                        .withUnlessDefault(
                                false, "recursive", invocation.flags().getBoolean("recursive"));
        remove(invocation, query);
    }

    private static void remove(Invocation invocation, Parameters query) {
        V2Context context = new V2Context(invocation);
        V2Client client = context.connect();
        String pathWithQuery = query.appendTo(keyUrlPath(keyArgument(context)));
        V2Event event = execute(context, client, V2Request.withoutBody("DELETE", pathWithQuery));
        if (!event.node().directory()) print(context, event);
    }

    // ---- reads

    private static void get(Invocation invocation) {
        V2Context context = new V2Context(invocation);
        V2Event event = readKey(context, context.connect(), keyArgument(context), false);
        if (event.node().directory()) {
            throw new ExitException(V2Context.ERROR, event.node().key() + ": is a directory");
        }
        print(context, event);
    }

    private static void list(Invocation invocation) {
        V2Context context = new V2Context(invocation);
        V2Client client = context.connect();
        String key = invocation.arguments().isEmpty() ? "/" : invocation.arguments().getFirst();
        V2Event event = readKey(context, client, key, invocation.flags().getBoolean("recursive"));
        if (!context.flags().getString("output").equals("simple")) {
            print(context, event);
            return;
        }
        V2Event.Node root = event.node();
        if (!root.directory()) invocation.terminal().println(root.key());
        for (V2Event.Node node : root.nodes()) {
            print(node, invocation.flags().getBoolean("p"), invocation.terminal());
        }
    }

    private static V2Event readKey(
            V2Context context, V2Client client, String key, boolean recursive) {
        Parameters query =
                new Parameters()
                        .with("recursive", recursive)
                        .with("sorted", context.flags().getBoolean("sort"))
                        .with("quorum", context.flags().getBoolean("quorum"));
        return execute(context, client, V2Request.get(query.appendTo(keyUrlPath(key))));
    }

    // ---- helpers

    private static V2Event execute(V2Context context, V2Client client, V2Request request) {
        try {
            return V2Event.fromResponse(client.send(request, context.timeout()));
        } catch (V2Exception e) {
            throw V2Context.toExitException(V2Context.SERVER_ERROR, e);
        }
    }

    private static String keyArgument(V2Context context) {
        if (context.arguments().isEmpty()) throw V2Context.missingArgumentError("key");
        return context.arguments().getFirst();
    }

    private static String valueArgument(V2Context context) {
        if (context.arguments().size() > 1) return context.arguments().get(1);
        try {
            String input = context.terminal().readAll();
            if (!input.isEmpty()) return input;
        } catch (IOException e) {
            // Treated as a missing value.
        }
        throw V2Context.missingArgumentError("value");
    }

    /**
     * Returns the URL path of a key in canonical form, because the server redirects any other form.
     */
    static String keyUrlPath(String key) {
        return V2Request.escapePath(KEYS_PATH + canonicalize(key));
    }

    /**
     * Normalizes a key: a leading slash, no trailing slash, and no empty, {@code .} or {@code ..}
     * segments.
     */
    static String canonicalize(String key) {
        Deque<String> segments = new ArrayDeque<>();
        for (String segment : key.split("/")) {
            if (segment.equals("..")) segments.pollLast();
            else if (!segment.isEmpty() && !segment.equals(".")) segments.addLast(segment);
        }
        return "/" + String.join("/", segments);
    }

    private static void print(V2Event.Node node, boolean appendSlash, Terminal terminal) {
        terminal.println(node.key() + (appendSlash && node.directory() ? "/" : ""));
        for (V2Event.Node child : node.nodes()) print(child, appendSlash, terminal);
    }

    /** Prints an event in the format selected by {@code --output}. */
    static void print(V2Context context, V2Event event) {
        Terminal terminal = context.terminal();
        String previousValue = event.previousNode().map(V2Event.Node::value).orElse("");
        switch (context.flags().getString("output")) {
            case "simple" ->
                    terminal.println(
                            event.isDeletion()
                                    ? "PrevNode.Value: " + previousValue
                                    : event.node().value());
            case "extended" -> {
                terminal.println("Key: " + event.node().key());
                terminal.println("Created-Index: " + event.node().createdIndex());
                terminal.println("Modified-Index: " + event.node().modifiedIndex());
                if (event.previousNode().isPresent()) {
                    terminal.println("PrevNode.Value: " + previousValue);
                }
                terminal.println("TTL: " + event.node().ttl());
                terminal.println("Index: " + event.index());
                if (!event.isDeletion()) terminal.println("\n" + event.node().value());
            }
            case "json" -> terminal.println(event.toJson());
            default ->
                    terminal.printlnErr(
                            "Unsupported output format: " + context.flags().getString("output"));
        }
    }
}
