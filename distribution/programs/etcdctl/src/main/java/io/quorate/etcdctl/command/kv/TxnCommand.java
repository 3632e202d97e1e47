package io.quorate.etcdctl.command.kv;

import io.quorate.api.proto.KVGrpc;
import io.quorate.api.proto.RequestOp;
import io.quorate.api.proto.TxnRequest;
import io.quorate.cli.Action;
import io.quorate.cli.Command;
import io.quorate.cli.Invocation;
import io.quorate.cli.Program;
import io.quorate.cli.flag.Flag;
import io.quorate.cli.terminal.ExitException;
import io.quorate.cli.terminal.Terminal;
import io.quorate.etcdctl.connection.CommandContext;
import io.quorate.etcdctl.connection.EtcdctlClient;
import io.quorate.etcdctl.util.LineSplitter;

import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.function.BiConsumer;

/**
 * The {@code txn} command. It reads comparisons, success requests and failure requests from
 * standard input; an empty line ends each section.
 */
public final class TxnCommand {
    private static final String DESCRIPTION =
            """
            Txn reads multiple etcd requests from standard input and applies them as a single atomic transaction.

            A transaction consists of three components:
            1) a list of conditions,
            2) a list of requests to apply if all the conditions are true,
            3) a list of requests to apply if any condition is false.

            Example interactive stdin usage:

            ---
            etcdctl txn -i
            # compares:
            mod("key1") > "0"

            # success requests (get, put, delete):
            put key1 "overwrote-key1"

            # failure requests (get, put, delete):
            put key1 "created-key1"
            put key2 "some extra key"
            ---

            Refer to https://github.com/etcd-io/etcd/blob/main/etcdctl/README.md#txn-options.\
            """;

    private static final int MAX_TRAILING_BYTES = 1 << 20;

    private final Terminal terminal;
    private final boolean interactive;

    /** The request parsed from the current line. */
    private Optional<RequestOp> parsedRequest = Optional.empty();

    TxnCommand(Terminal terminal, boolean interactive) {
        this.terminal = terminal;
        this.interactive = interactive;
    }

    public static Command command() {
        return Command.leaf(
                        "txn [options]",
                        "Txn processes all the requests in one transaction",
                        TxnCommand::run,
                        Flag.bool("interactive", "Input transaction in interactive mode")
                                .withShorthand("i"))
                .withDescription(DESCRIPTION);
    }

    private static void run(Invocation invocation) {
        invocation.requireArguments(0, "txn command does not accept argument");
        CommandContext context = CommandContext.create(invocation);
        TxnRequest request =
                new TxnCommand(invocation.terminal(), invocation.flags().getBoolean("interactive"))
                        .readRequest();
        try (EtcdctlClient client = context.connectWithoutTimeout()) {
            boolean readOnly = isReadOnly(request);
            context.printer()
                    .txn(
                            readOnly
                                    ? client.read(KVGrpc.getTxnMethod(), request)
                                    : client.write(KVGrpc.getTxnMethod(), request));
        }
    }

    private static boolean isReadOnly(TxnRequest request) {
        List<RequestOp> operations = new ArrayList<>(request.getSuccessList());
        operations.addAll(request.getFailureList());
        return operations.stream().allMatch(RequestOp::hasRequestRange);
    }

    TxnRequest readRequest() {
        TxnRequest.Builder request = TxnRequest.newBuilder();
        prompt("compares:");
        for (String line = readLine(); !line.isEmpty(); line = readLine()) {
            request.addCompare(CompareParser.parse(line));
        }
        Program parser = createRequestParser();
        prompt("success requests (get, put, del):");
        for (String line = readLine(); !line.isEmpty(); line = readLine()) {
            request.addSuccess(parseRequest(parser, line));
        }
        prompt("failure requests (get, put, del):");
        for (String line = readLine(); !line.isEmpty(); line = readLine()) {
            request.addFailure(parseRequest(parser, line));
        }
        rejectFurtherInput();
        return request.build();
    }

    /** Does not wait for more input, because a terminal or a parent process may keep it open. */
    private void rejectFurtherInput() {
        String rest;
        try {
            rest = terminal.readAvailable(MAX_TRAILING_BYTES).strip();
        } catch (IOException e) {
            throw new ExitException(ExitException.INVALID_INPUT, String.valueOf(e.getMessage()));
        }
        if (rest.isEmpty()) return;
        throw new ExitException(
                ExitException.INVALID_INPUT,
                "input after the end of the transaction: %s (each empty line ends one of the three sections, so remove the extra one; nothing was applied)"
                        .formatted(rest.lines().findFirst().orElse("")));
    }

    private void prompt(String text) {
        if (!interactive) return;
        terminal.println(text);
        terminal.flush();
    }

    private String readLine() {
        try {
            return terminal.readTextLine()
                    .orElseThrow(() -> new ExitException(ExitException.INVALID_INPUT, "EOF"))
                    .strip();
        } catch (IOException e) {
            throw new ExitException(ExitException.INVALID_INPUT, String.valueOf(e.getMessage()));
        }
    }

    /**
     * Returns a program whose {@code put}, {@code get} and {@code del} commands capture their
     * request instead of sending it.
     */
    private Program createRequestParser() {
        Command put =
                capturing(
                        KvCommands.put(),
                        (operation, line) ->
                                operation.setRequestPut(
                                        KvRequests.buildPutRequest(
                                                line.arguments(), line.flags(), terminal)));
        Command get =
                capturing(
                        KvCommands.get(),
                        (operation, line) ->
                                operation.setRequestRange(
                                        KvRequests.buildRangeRequest(
                                                line.arguments(), line.flags())));
        Command delete =
                capturing(
                        KvCommands.delete(),
                        (operation, line) ->
                                operation.setRequestDeleteRange(
                                        KvRequests.buildDeleteRequest(
                                                line.arguments(), line.flags(), terminal)));
        return new Program(
                Command.parent("", "", "", put, get, delete), List.of(), "", terminal, Map.of());
    }

    private Command capturing(Command command, BiConsumer<RequestOp.Builder, Invocation> parser) {
        Action action =
                invocation -> {
                    RequestOp.Builder operation = RequestOp.newBuilder();
                    parser.accept(operation, invocation);
                    parsedRequest = Optional.of(operation.build());
                };
        return Command.leaf(command.help().use(), "", action, command.flags().toArray(Flag[]::new));
    }

    private RequestOp parseRequest(Program parser, String line) {
        List<String> args = LineSplitter.split(line);
        if (args.size() < 2) {
            throw new ExitException(
                    ExitException.INVALID_INPUT, "invalid txn compare request: " + line);
        }
        parsedRequest = Optional.empty();
        parser.runNested(args);
        return parsedRequest.orElseThrow(() ->
                new ExitException(ExitException.INVALID_INPUT, "invalid txn request: " + line));
    }
}
