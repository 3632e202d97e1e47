package io.quorate.etcdctl.command.kv;

import io.grpc.Status;
import io.grpc.StatusRuntimeException;
import io.quorate.api.client.CompactedException;
import io.quorate.api.client.Watch;
import io.quorate.api.client.WatchCanceledException;
import io.quorate.api.common.GoFormat;
import io.quorate.api.common.Product;
import io.quorate.api.proto.WatchCreateRequest;
import io.quorate.api.proto.WatchResponse;
import io.quorate.api.proto.mvcc.Event;
import io.quorate.cli.Command;
import io.quorate.cli.Invocation;
import io.quorate.cli.flag.Flag;
import io.quorate.cli.flag.FlagValues;
import io.quorate.cli.flag.UsageException;
import io.quorate.cli.terminal.ExitException;
import io.quorate.etcdctl.command.kv.WatchSpec.InvalidWatchException;
import io.quorate.etcdctl.connection.CommandContext;
import io.quorate.etcdctl.connection.EtcdctlClient;
import io.quorate.etcdctl.connection.RpcException;
import io.quorate.etcdctl.util.ChildProcess;
import io.quorate.etcdctl.util.ChildProcess.ExecException;
import io.quorate.etcdctl.util.KeyRanges;
import io.quorate.etcdctl.util.LineSplitter;

import java.io.IOException;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CopyOnWriteArrayList;

/** The {@code watch} command, with a single watch or, in interactive mode, several. */
public final class WatchCommand {
    private static final Flag[] FLAGS = {
        Flag.bool("interactive", "Interactive mode").withShorthand("i"),
        Flag.bool("prefix", "Watch on a prefix if prefix is set"),
        Flag.integer("rev", "Revision to start watching"),
        Flag.bool("prev-kv", "get the previous key-value pair before the event happens"),
        Flag.bool("progress-notify", "get periodic watch progress notification from server")
    };

    private final CommandContext context;
    private final EtcdctlClient client;
    private final Map<String, String> environment;
    private final List<Watch> watches = new CopyOnWriteArrayList<>();

    private WatchCommand(
            CommandContext context, EtcdctlClient client, Map<String, String> environment) {
        this.context = context;
        this.client = client;
        this.environment = environment;
    }

    public static Command command() {
        return Command.leaf(
                "watch [options] [key or prefix] [range_end] [--] [exec-command arg1 arg2 ...]",
                "Watches events stream on keys or prefixes",
                WatchCommand::run,
                FLAGS);
    }

    private static void run(Invocation invocation) {
        String rangeEnd =
                invocation
                        .environment()
                        .getOrDefault(Product.CURRENT.clientVariable("WATCH_RANGE_END"), "");
        if (invocation
                        .environment()
                        .getOrDefault(Product.CURRENT.clientVariable("WATCH_KEY"), "")
                        .isEmpty()
                && !rangeEnd.isEmpty()) {
            throw ExitException.badArguments(
                    "ETCDCTL_WATCH_KEY is empty but got ETCDCTL_WATCH_RANGE_END="
                            + GoFormat.quote(rangeEnd));
        }
        if (invocation.flags().getBoolean("interactive")) runInteractive(invocation);
        else runSingle(invocation);
    }

    private static void runSingle(Invocation invocation) {
        WatchSpec spec =
                WatchSpec.parse(
                        argsAfterCommand(invocation), invocation.flags(), invocation.environment());
        CommandContext context = CommandContext.create(invocation);
        try (EtcdctlClient client = context.connectForWatch()) {
            new WatchCommand(context, client, invocation.environment())
                    .watchAndPrint(spec, spec.toCreateRequest());
        } catch (InvalidWatchException e) {
            throw ExitException.badArguments(String.valueOf(e.getMessage()));
        }
        throw new ExitException(ExitException.INTERRUPTED, "watch is canceled by the server");
    }

    private static List<String> argsAfterCommand(Invocation invocation) {
        int commandIndex = invocation.commandLine().indexOf("watch");
        return invocation.commandLine().subList(commandIndex + 1, invocation.commandLine().size());
    }

    // ---- interactive

    private static void runInteractive(Invocation invocation) {
        CommandContext context = CommandContext.create(invocation);
        // The client is never closed: the process exits at the end of the input, so the watches
        // need not be canceled.
        EtcdctlClient client = context.connectForWatch();
        WatchCommand command = new WatchCommand(context, client, invocation.environment());
        while (true) command.handleLine(readLine(invocation));
    }

    private static String readLine(Invocation invocation) {
        try {
            return invocation.terminal().readLine().orElseThrow(() -> invalidInputError("EOF"));
        } catch (IOException e) {
            throw invalidInputError(String.valueOf(e.getMessage()));
        }
    }

    private static ExitException invalidInputError(String reason) {
        return new ExitException(
                ExitException.INVALID_INPUT, "error reading watch request line: " + reason);
    }

    private void handleLine(String line) {
        List<String> args = LineSplitter.split(line);
        if (args.isEmpty()) {
            context.terminal()
                    .printlnErr("Invalid command: " + line + " (watch and progress supported)");
            return;
        }
        switch (args.getFirst()) {
            case "watch" -> handleWatchLine(line, args);
            case "progress" -> watches.forEach(Watch::requestProgress);
            default ->
                    context.terminal()
                            .printlnErr("Invalid command " + line + " (only support watch)");
        }
    }

    private void handleWatchLine(String line, List<String> args) {
        boolean keyInEnvironment =
                !environment
                        .getOrDefault(Product.CURRENT.clientVariable("WATCH_KEY"), "")
                        .isEmpty();
        if (args.size() < 2 && !keyInEnvironment) {
            context.terminal()
                    .printlnErr(
                            "Invalid command " + line + " (command type or key is not provided)");
            return;
        }
        List<String> watchArgs = args.subList(1, args.size());
        try {
            WatchSpec spec =
                    WatchSpec.parse(
                            watchArgs, FlagValues.parse(List.of(FLAGS), watchArgs), environment);
            WatchCreateRequest request = spec.toCreateRequest();
            // Create the watch synchronously, so that a progress request on the next line includes
            // it.
            Optional<Watch> createdWatch = openWatch(request);
            createdWatch.ifPresent(
                    watch -> Thread.ofVirtual().start(() -> printInBackground(spec, watch)));
        } catch (UsageException e) {
            throw ExitException.badArguments(e.getMessage());
        } catch (InvalidWatchException e) {
            context.terminal().printlnErr("Invalid command " + line + " (" + e.getMessage() + ")");
        }
    }

    private void printInBackground(WatchSpec spec, Watch watch) {
        try {
            printResponses(spec, watch);
        } catch (ExitException exit) {
            // A failure must exit the whole process, although this is not the main thread.
            if (!exit.getMessage().isEmpty()) {
                context.terminal().printlnErr("Error: " + exit.getMessage());
            }
            context.terminal().flush();
            Runtime.getRuntime().halt(exit.code());
        }
    }

    // ---- printing

    private void watchAndPrint(WatchSpec spec, WatchCreateRequest request) {
        Optional<Watch> watch = openWatch(request);
        if (watch.isPresent()) printResponses(spec, watch.get());
    }

    /** Creates a watch. If the server rejects it, prints the error and returns empty. */
    private Optional<Watch> openWatch(WatchCreateRequest request) {
        try {
            Watch watch = client.delegate().watch(request);
            watches.add(watch);
            return Optional.of(watch);
        } catch (StatusRuntimeException e) {
            printCanceled(e);
        }
        return Optional.empty();
    }

    private void printResponses(WatchSpec spec, Watch watch) {
        try (watch) {
            for (Optional<WatchResponse> response = watch.next();
                    response.isPresent();
                    response = watch.next()) {
                handleResponse(spec, response.get());
            }
        } catch (StatusRuntimeException e) {
            printCanceled(e);
        } finally {
            watches.remove(watch);
        }
    }

    private void printCanceled(StatusRuntimeException failure) {
        switch (failure) {
            case CompactedException e -> printCanceled(e.getStatus(), e.response());
            case WatchCanceledException e -> printCanceled(e.getStatus(), e.response());
            default -> printCanceled(new RpcException(failure.getStatus()));
        }
    }

    private void printCanceled(Status reason, WatchResponse response) {
        printCanceled(String.valueOf(reason.getDescription()));
        context.printer().watch(withoutInternalFields(response));
        context.terminal().flush();
    }

    private void printCanceled(RpcException e) {
        if (e.isOutOfMemory()) throw new ExitException(ExitException.ERROR, e.getMessage());
        printCanceled(e.getMessage());
    }

    private void printCanceled(String reason) {
        context.terminal().printlnErr("watch was canceled (" + reason + ")");
    }

    private void handleResponse(WatchSpec spec, WatchResponse response) {
        synchronized (this) {
            if (response.getEventsCount() == 0) {
                context.terminal()
                        .println("progress notify: " + response.getHeader().getRevision());
            }
            context.printer().watch(withoutInternalFields(response));
            context.terminal().flush();
        }
        if (spec.command().isEmpty()) return;
        for (Event event : response.getEventsList()) {
            runChildCommand(spec.command(), response.getHeader().getRevision(), event);
        }
    }

    /** Clears the fields that the Go client does not expose: the watch ID and the fragment flag. */
    private static WatchResponse withoutInternalFields(WatchResponse response) {
        return response.toBuilder().clearWatchId().clearFragment().build();
    }

    private void runChildCommand(List<String> command, long revision, Event event) {
        Map<String, String> childEnvironment = new HashMap<>();
        childEnvironment.put("ETCD_WATCH_REVISION", String.valueOf(revision));
        childEnvironment.put("ETCD_WATCH_EVENT_TYPE", GoFormat.quote(event.getType().name()));
        childEnvironment.put(
                "ETCD_WATCH_KEY", GoFormat.quote(KeyRanges.toLatin1(event.getKv().getKey())));
        childEnvironment.put(
                "ETCD_WATCH_VALUE", GoFormat.quote(KeyRanges.toLatin1(event.getKv().getValue())));
        String failureMessage;
        try {
            int exitCode = ChildProcess.run(command, childEnvironment);
            if (exitCode == 0) return;
            failureMessage = "exit status " + exitCode;
        } catch (ExecException e) {
            failureMessage = e.getMessage();
        }
        List<String> quotedArgs = new ArrayList<>();
        for (String arg : command) quotedArgs.add(GoFormat.quote(arg));
        context.terminal()
                .printlnErr(
                        "command ["
                                + String.join(" ", quotedArgs)
                                + "] error ("
                                + failureMessage
                                + ")");
        throw ExitException.silently(ExitException.ERROR);
    }
}
