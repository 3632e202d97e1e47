package io.quorate.etcdctl.command.concurrency;

import io.quorate.api.proto.RangeResponse;
import io.quorate.cli.Command;
import io.quorate.cli.Invocation;
import io.quorate.cli.flag.Flag;
import io.quorate.cli.flag.FlagType;
import io.quorate.cli.terminal.ExitException;
import io.quorate.cli.terminal.LogLine;
import io.quorate.etcdctl.connection.CommandContext;
import io.quorate.etcdctl.connection.EtcdctlClient;
import io.quorate.etcdctl.util.ChildProcess;
import io.quorate.etcdctl.util.ChildProcess.ExecException;
import io.quorate.etcdctl.util.KeyRanges;
import io.quorate.etcdctl.util.Signals;

import java.time.Instant;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;

/** The {@code lock} command, which holds a lock until interrupted or while a child command runs. */
public final class LockCommand {
    private static final long DEFAULT_TTL_SECONDS = 60;

    private LockCommand() {}

    public static Command command() {
        return Command.leaf(
                "lock <lockname> [exec-command arg1 arg2 ...]",
                "Acquires a named lock",
                LockCommand::run,
                Flag.of("ttl", FlagType.INT, "10", "timeout for session"));
    }

    /**
     * Returns the session TTL. Like etcd's client, falls back to the default if the flag is not
     * positive.
     */
    private static long sessionTtlSeconds(Invocation invocation, CommandContext context) {
        long seconds = invocation.flags().getLong("ttl");
        if (seconds > 0) return seconds;
        context.terminal()
                .printlnErr(
                        new LogLine(
                                        "warn",
                                        Instant.now(),
                                        CommandContext.CLIENT_LOGGER_NAME,
                                        "client/LockCommand.java",
                                        "WithTTL(): TTL should be > 0, preserving current TTL")
                                .with("current-session-ttl", DEFAULT_TTL_SECONDS)
                                .toString());
        return DEFAULT_TTL_SECONDS;
    }

    private static void run(Invocation invocation) {
        if (invocation.arguments().isEmpty()) {
            throw ExitException.badArguments(
                    "lock takes a lock name argument and an optional command to execute");
        }
        String name = invocation.arguments().getFirst();
        List<String> command = invocation.arguments().subList(1, invocation.arguments().size());
        CommandContext context = CommandContext.create(invocation);
        CompletableFuture<Void> signalReceived = new CompletableFuture<>();
        try (EtcdctlClient client = context.connectWithoutTimeout()) {
            LockContender contender =
                    LockContender.create(client, name, sessionTtlSeconds(invocation, context));
            Signals.onTermination(() -> {
                contender.cancel();
                signalReceived.complete(null);
            });
            long revision = contender.lock();
            if (command.isEmpty()) holdUntilSignal(context, contender, signalReceived);
            else runWhileLocked(contender, revision, command);
        }
    }

    private static void holdUntilSignal(
            CommandContext context,
            LockContender contender,
            CompletableFuture<Void> signalReceived) {
        RangeResponse keyResponse = contender.readKey();
        if (keyResponse.getKvsCount() == 0) {
            throw new ExitException(ExitException.ERROR, "lock lost on init");
        }
        context.printer().get(keyResponse);
        context.terminal().flush();
        CompletableFuture<Void> leaseLost = contender.leaseLost().exceptionally(failure -> null);
        CompletableFuture.anyOf(signalReceived, leaseLost).join();
        if (!signalReceived.isDone()) {
            throw new ExitException(ExitException.ERROR, "session expired");
        }
        contender.release();
    }

    /**
     * Runs the command while holding the lock, and exits with its exit code. The command is
     * terminated if the lease is lost, because another client can then take the lock.
     */
    private static void runWhileLocked(
            LockContender contender, long revision, List<String> command) {
        Map<String, String> environment =
                Map.of(
                        "ETCD_LOCK_KEY",
                        KeyRanges.toLatin1(contender.key()),
                        "ETCD_LOCK_REV",
                        String.valueOf(revision));
        CompletableFuture<Void> leaseLost = contender.leaseLost();
        try {
            int exitCode = ChildProcess.runUntil(command, environment, leaseLost);
            if (leaseLost.isDone()) throw new ExitException(ExitException.ERROR, "session expired");
            if (exitCode != 0) throw new ExitException(exitCode, "exit status " + exitCode);
        } catch (ExecException e) {
            throw new ExitException(ExitException.ERROR, e.getMessage());
        } finally {
            if (!leaseLost.isDone()) contender.release();
        }
    }
}
