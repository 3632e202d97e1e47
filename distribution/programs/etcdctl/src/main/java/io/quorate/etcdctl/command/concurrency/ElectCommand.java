package io.quorate.etcdctl.command.concurrency;

import com.google.protobuf.ByteString;

import io.quorate.api.client.Keys;
import io.quorate.api.client.Watch;
import io.quorate.api.proto.KVGrpc;
import io.quorate.api.proto.RangeRequest;
import io.quorate.api.proto.RangeResponse;
import io.quorate.api.proto.ResponseHeader;
import io.quorate.api.proto.WatchCreateRequest;
import io.quorate.api.proto.WatchResponse;
import io.quorate.api.proto.mvcc.Event;
import io.quorate.api.proto.mvcc.KeyValue;
import io.quorate.cli.Command;
import io.quorate.cli.Invocation;
import io.quorate.cli.flag.Flag;
import io.quorate.cli.terminal.ExitException;
import io.quorate.etcdctl.connection.CommandContext;
import io.quorate.etcdctl.connection.EtcdctlClient;
import io.quorate.etcdctl.util.KeyRanges;
import io.quorate.etcdctl.util.Signals;

import java.util.Optional;
import java.util.concurrent.CompletableFuture;

/** The {@code elect} command, which campaigns in an election or observes it. */
public final class ElectCommand {
    private static final int TTL_SECONDS = 60;

    private ElectCommand() {}

    public static Command command() {
        return Command.leaf(
                "elect <election-name> [proposal]",
                "Observes and participates in leader election",
                ElectCommand::run,
                Flag.bool("listen", "observation mode").withShorthand("l"));
    }

    private static void run(Invocation invocation) {
        int argumentCount = invocation.arguments().size();
        if (argumentCount != 1 && argumentCount != 2) {
            throw ExitException.badArguments(
                    "elect takes one election name argument and an optional proposal argument");
        }
        boolean listen = invocation.flags().getBoolean("listen");
        CommandContext context = CommandContext.create(invocation);
        if (argumentCount == 1 && !listen) {
            throw ExitException.badArguments("no proposal argument but -l not set");
        }
        if (argumentCount == 2 && listen) {
            throw ExitException.badArguments("proposal given but -l is set");
        }
        String name = invocation.arguments().getFirst();
        try (EtcdctlClient client = context.connectWithoutTimeout()) {
            if (listen) new LeaderObserver(context, client, name).run();
            else campaign(context, client, name, invocation.arguments().get(1));
        }
    }

    private static void campaign(
            CommandContext context, EtcdctlClient client, String name, String proposal) {
        CompletableFuture<Void> signalReceived = new CompletableFuture<>();
        LockContender contender = LockContender.create(client, name, TTL_SECONDS);
        Signals.onTermination(() -> {
            contender.cancel();
            signalReceived.complete(null);
        });
        contender.campaign(KeyRanges.fromLatin1(proposal));
        context.printer().get(contender.readKey());
        context.terminal().flush();
        CompletableFuture<Void> leaseLost = contender.leaseLost().exceptionally(failure -> null);
        CompletableFuture.anyOf(signalReceived, leaseLost).join();
        if (!signalReceived.isDone()) {
            throw new ExitException(ExitException.ERROR, "elect: session expired");
        }
        contender.release();
    }

    /** Prints each leader and its proposals until interrupted. */
    private static final class LeaderObserver {
        private final CommandContext context;
        private final EtcdctlClient client;
        private final ByteString prefix;
        private Optional<Watch> activeWatch = Optional.empty();
        private boolean stopped;

        LeaderObserver(CommandContext context, EtcdctlClient client, String name) {
            this.context = context;
            this.client = client;
            this.prefix = KeyRanges.fromLatin1(name + "/");
        }

        void run() {
            Signals.onTermination(this::stop);
            while (!isStopped()) {
                Optional<RangeResponse> leader = awaitLeader();
                if (leader.isPresent()) printProposals(leader.get());
            }
        }

        private synchronized void stop() {
            stopped = true;
            activeWatch.ifPresent(Watch::close);
        }

        private synchronized boolean isStopped() {
            return stopped;
        }

        /** Returns the current leader, waiting for one if necessary. Returns empty if stopped. */
        private Optional<RangeResponse> awaitLeader() {
            RangeRequest oldestKeyRequest =
                    RangeRequest.newBuilder()
                            .setKey(prefix)
                            .setRangeEnd(Keys.prefixEnd(prefix))
                            .setSortTarget(RangeRequest.SortTarget.CREATE)
                            .setSortOrder(RangeRequest.SortOrder.ASCEND)
                            .setLimit(1)
                            .build();
            RangeResponse rangeResponse = client.read(KVGrpc.getRangeMethod(), oldestKeyRequest);
            if (rangeResponse.getKvsCount() > 0) {
                return Optional.of(
                        toRangeResponse(rangeResponse.getHeader(), rangeResponse.getKvs(0)));
            }
            WatchCreateRequest candidatesRequest =
                    WatchCreateRequest.newBuilder()
                            .setKey(prefix)
                            .setRangeEnd(oldestKeyRequest.getRangeEnd())
                            .setStartRevision(rangeResponse.getHeader().getRevision())
                            .build();
            try (Watch watch = openWatch(candidatesRequest)) {
                for (Optional<WatchResponse> response = watch.next();
                        response.isPresent();
                        response = watch.next()) {
                    for (Event event : response.get().getEventsList()) {
                        if (event.getType() == Event.EventType.PUT) {
                            return Optional.of(
                                    toRangeResponse(response.get().getHeader(), event.getKv()));
                        }
                    }
                }
            }
            return Optional.empty();
        }

        private static RangeResponse toRangeResponse(ResponseHeader header, KeyValue kv) {
            return RangeResponse.newBuilder()
                    .setHeader(header.toBuilder().setRevision(kv.getModRevision()))
                    .addKvs(kv)
                    .build();
        }

        private Watch openWatch(WatchCreateRequest request) {
            Watch watch = client.delegate().watch(request);
            synchronized (this) {
                activeWatch = Optional.of(watch);
                if (stopped) watch.close();
            }
            return watch;
        }

        /** Prints the leader's proposals until its key is deleted. */
        private void printProposals(RangeResponse leader) {
            printLeader(leader);
            WatchCreateRequest leaderKeyRequest =
                    WatchCreateRequest.newBuilder()
                            .setKey(leader.getKvs(0).getKey())
                            .setStartRevision(leader.getHeader().getRevision() + 1)
                            .build();
            try (Watch watch = openWatch(leaderKeyRequest)) {
                for (Optional<WatchResponse> response = watch.next();
                        response.isPresent();
                        response = watch.next()) {
                    for (Event event : response.get().getEventsList()) {
                        if (event.getType() == Event.EventType.DELETE) return;
                        printLeader(
                                RangeResponse.newBuilder()
                                        .setHeader(response.get().getHeader())
                                        .addKvs(event.getKv())
                                        .build());
                    }
                }
            }
        }

        private void printLeader(RangeResponse leader) {
            context.printer().get(leader);
            context.terminal().flush();
        }
    }
}
