package io.quorate.etcdctl.command.kv;

import io.quorate.api.client.ResponseStream;
import io.quorate.api.common.GoFormat;
import io.quorate.api.common.InvalidValueException;
import io.quorate.api.common.Product;
import io.quorate.api.proto.CompactionRequest;
import io.quorate.api.proto.DeleteRangeRequest;
import io.quorate.api.proto.KVGrpc;
import io.quorate.api.proto.PutRequest;
import io.quorate.api.proto.RangeRequest;
import io.quorate.api.proto.RangeResponse;
import io.quorate.api.proto.RangeStreamResponse;
import io.quorate.cli.Command;
import io.quorate.cli.Invocation;
import io.quorate.cli.flag.Flag;
import io.quorate.cli.flag.FlagValues;
import io.quorate.cli.terminal.ExitException;
import io.quorate.etcdctl.connection.CommandContext;
import io.quorate.etcdctl.connection.EtcdctlClient;
import io.quorate.etcdctl.connection.RpcException;
import io.quorate.etcdctl.v2.V2KeyProbe;

import java.io.Console;
import java.io.IOException;
import java.util.List;
import java.util.Optional;

/** The {@code get}, {@code put}, {@code del} and {@code compaction} commands. */
public final class KvCommands {
    private static final String PUT_DESCRIPTION =
            """

            Puts the given key into the store.

            When <value> begins with '-', <value> is interpreted as a flag.
            Insert '--' for workaround:

            $ put <key> -- <value>
            $ put -- <key> <value>

            If <value> isn't given as a command line argument and '--ignore-value' is not specified,
            this command tries to read the value from standard input.

            If <lease> isn't given as a command line argument and '--ignore-lease' is not specified,
            this command tries to read the value from standard input.

            For example,
            $ cat file | put <key>
            will store the content of the file to <key>.
            """;

    private KvCommands() {}

    public static Command get() {
        return Command.leaf(
                "get [options] <key> [range_end]",
                "Gets the key or a range of keys",
                KvCommands::get,
                KvRequests.GET_FLAGS);
    }

    public static Command put() {
        return Command.leaf(
                        "put [options] <key> <value> (<value> can also be given from stdin)",
                        "Puts the given key into the store",
                        KvCommands::put,
                        KvRequests.PUT_FLAGS)
                .withDescription(PUT_DESCRIPTION);
    }

    public static Command delete() {
        return Command.leaf(
                "del [options] <key> [range_end]",
                "Removes the specified key or range of keys [key, range_end)",
                KvCommands::delete,
                KvRequests.DELETE_FLAGS);
    }

    public static Command compaction() {
        return Command.leaf(
                "compaction [options] <revision>",
                "Compacts the event history in etcd",
                KvCommands::compact,
                Flag.bool(
                        "physical",
                        "'true' to wait for compaction to physically remove all old revisions"));
    }

    private static void get(Invocation invocation) {
        RangeRequest request =
                KvRequests.buildRangeRequest(invocation.arguments(), invocation.flags());
        CommandContext context = CommandContext.create(invocation);
        RangeResponse response;
        try (EtcdctlClient client = context.connect()) {
            response =
                    invocation.flags().getBoolean("stream")
                            ? readStreamed(client, context, request)
                            : client.read(KVGrpc.getRangeMethod(), request);
        }
        if (request.getCountOnly() && !context.printer().isFields()) {
            throw ExitException.badArguments("--count-only is only for `--write-out=fields`");
        }
        if (response.getKvsCount() == 0 && response.getCount() == 0) {
            rejectV2Key(invocation, context, request);
        }
        if (invocation.flags().getBoolean("print-value-only")) {
            context.printer().getValuesOnly(response);
        } else context.printer().get(response);
    }

    /** Fails if the user has chosen no API, and the missing key was written with {@code set}. */
    private static void rejectV2Key(
            Invocation invocation, CommandContext context, RangeRequest request) {
        String key = invocation.arguments().getFirst();
        boolean isAmbiguous =
                invocation
                                .environment()
                                .getOrDefault(Product.CURRENT.clientVariable("API"), "")
                                .isEmpty()
                        && request.getRangeEnd().isEmpty()
                        && request.getRevision() == 0
                        && !request.getCountOnly();
        if (isAmbiguous && V2KeyProbe.hasValue(context.config(), key)) {
            throw new ExitException(
                    ExitException.ERROR,
                    "the key "
                            + GoFormat.quote(key)
                            + " exists only in the v2 API, which \"etcdctl set\" uses; set"
                            + " ETCDCTL_API=2 to read it, or set ETCDCTL_API=3 and write it with"
                            + " \"etcdctl put\"");
        }
    }

    /** Reads a range with the RangeStream RPC and merges the chunks. */
    private static RangeResponse readStreamed(
            EtcdctlClient client, CommandContext context, RangeRequest request) {
        RangeResponse.Builder mergedResponse = RangeResponse.newBuilder();
        try (ResponseStream<RangeStreamResponse> chunks =
                client.stream(KVGrpc.getRangeStreamMethod(), request, context.timeout())) {
            for (Optional<RangeStreamResponse> chunk = client.next(chunks);
                    chunk.isPresent();
                    chunk = client.next(chunks)) {
                mergedResponse.mergeFrom(chunk.get().getRangeResponse());
            }
        }
        return mergedResponse.build();
    }

    private static void put(Invocation invocation) {
        PutRequest request =
                KvRequests.buildPutRequest(
                        invocation.arguments(), invocation.flags(), invocation.terminal());
        CommandContext context = CommandContext.create(invocation);
        context.printer().put(context.write(KVGrpc.getPutMethod(), request));
    }

    private static void delete(Invocation invocation) {
        List<String> arguments = invocation.arguments();
        FlagValues flags = invocation.flags();
        boolean asks = KvRequests.isImplicitRange(arguments, flags) && isInteractive();
        DeleteRangeRequest request =
                asks
                        ? KvRequests.buildDeleteRequest(arguments, flags)
                        : KvRequests.buildDeleteRequest(arguments, flags, invocation.terminal());
        CommandContext context = CommandContext.create(invocation);
        if (asks) confirmRange(context, request, arguments);
        context.printer().delete(context.write(KVGrpc.getDeleteRangeMethod(), request));
    }

    private static boolean isInteractive() {
        Console console = System.console();
        return console != null && console.isTerminal();
    }

    /** Asks before deleting a range, which may be one key with a space and without quotes. */
    private static void confirmRange(
            CommandContext context, DeleteRangeRequest request, List<String> arguments) {
        var count =
                RangeRequest.newBuilder()
                        .setKey(request.getKey())
                        .setRangeEnd(request.getRangeEnd())
                        .setCountOnly(true);
        String keys;
        try {
            long number = context.read(KVGrpc.getRangeMethod(), count.build()).getCount();
            keys = number == 1 ? "1 key" : number + " keys";
        } catch (RpcException e) {
            // A user may be allowed to write keys, but not to count them.
            if (!e.hasDescription("etcdserver: permission denied")) throw e;
            keys = "all keys";
        }
        context.terminal()
                .printErr(
                        "Delete %s in the range from %s to %s? [y/N] "
                                .formatted(
                                        keys,
                                        GoFormat.quote(arguments.get(0)),
                                        GoFormat.quote(arguments.get(1))));
        String answer;
        try {
            answer = context.terminal().readWord();
        } catch (IOException treatedAsNo) {
            answer = "";
        }
        if (answer.equalsIgnoreCase("y") || answer.equalsIgnoreCase("yes")) return;
        throw new ExitException(
                ExitException.ERROR,
                "nothing was deleted; quote a key that contains spaces, or add --range to delete a"
                        + " range without a question");
    }

    private static void compact(Invocation invocation) {
        invocation.requireArguments(1, "compaction command needs 1 argument");
        long revision;
        try {
            revision = GoFormat.parseInt(invocation.arguments().getFirst(), 10);
        } catch (InvalidValueException e) {
            throw new ExitException(ExitException.ERROR, String.valueOf(e.getMessage()));
        }
        CompactionRequest request =
                CompactionRequest.newBuilder()
                        .setRevision(revision)
                        .setPhysical(invocation.flags().getBoolean("physical"))
                        .build();
        CommandContext.create(invocation).write(KVGrpc.getCompactMethod(), request);
        invocation.terminal().println("compacted revision " + revision);
    }
}
