package io.quorate.etcdctl.command.utility;

import com.google.protobuf.ByteString;

import io.grpc.StatusRuntimeException;
import io.quorate.api.client.CompactedException;
import io.quorate.api.client.Keys;
import io.quorate.api.client.Watch;
import io.quorate.api.client.WatchCanceledException;
import io.quorate.api.client.connection.ClientConfig;
import io.quorate.api.proto.DeleteRangeRequest;
import io.quorate.api.proto.KVGrpc;
import io.quorate.api.proto.PutRequest;
import io.quorate.api.proto.RangeRequest;
import io.quorate.api.proto.RangeResponse;
import io.quorate.api.proto.RequestOp;
import io.quorate.api.proto.TxnRequest;
import io.quorate.api.proto.WatchCreateRequest;
import io.quorate.api.proto.WatchResponse;
import io.quorate.api.proto.mvcc.Event;
import io.quorate.api.proto.mvcc.KeyValue;
import io.quorate.cli.Command;
import io.quorate.cli.Invocation;
import io.quorate.cli.flag.Flag;
import io.quorate.cli.flag.FlagType;
import io.quorate.cli.flag.FlagValues;
import io.quorate.cli.terminal.ExitException;
import io.quorate.cli.terminal.Terminal;
import io.quorate.etcdctl.connection.CommandContext;
import io.quorate.etcdctl.connection.CredentialPrompt;
import io.quorate.etcdctl.connection.EtcdctlClient;
import io.quorate.etcdctl.connection.RpcException;
import io.quorate.etcdctl.util.KeyRanges;

import java.time.Duration;
import java.util.Optional;
import java.util.concurrent.atomic.AtomicLong;

/**
 * The {@code make-mirror} command, which copies keys to another cluster and then replicates their
 * changes with one transaction per revision.
 */
public final class MakeMirrorCommand {
    private static final int KEYS_PER_BATCH = 1000;
    private static final Duration REPORT_INTERVAL = Duration.ofSeconds(30);

    private final EtcdctlClient source;
    private final EtcdctlClient destination;
    private final ByteString prefix;
    private final ByteString destinationPrefix;
    private final long maxTxnOps;
    private final AtomicLong mirroredCount = new AtomicLong();

    private MakeMirrorCommand(EtcdctlClient source, EtcdctlClient destination, FlagValues flags) {
        this.source = source;
        this.destination = destination;
        this.prefix = KeyRanges.fromLatin1(flags.getString("prefix"));
        boolean keepPrefix =
                !flags.getBoolean("no-dest-prefix") && flags.getString("dest-prefix").isEmpty();
        this.destinationPrefix =
                keepPrefix ? prefix : KeyRanges.fromLatin1(flags.getString("dest-prefix"));
        this.maxTxnOps = flags.getLong("max-txn-ops");
    }

    public static Command command() {
        return Command.leaf(
                "make-mirror [options] <destination>",
                "Makes a mirror at the destination etcd cluster",
                MakeMirrorCommand::run,
                Flag.string("prefix", "Key-value prefix to mirror"),
                Flag.integer("rev", "Specify the kv revision to start to mirror"),
                Flag.of(
                        "max-txn-ops",
                        FlagType.UINT,
                        "128",
                        "Maximum number of operations permitted in a transaction during syncing"
                                + " updates."),
                Flag.string(
                        "dest-prefix",
                        "destination prefix to mirror a prefix to a different prefix in the"
                                + " destination cluster"),
                Flag.bool(
                        "no-dest-prefix",
                        "mirror key-values to the root of the destination cluster"),
                Flag.string(
                        "dest-cert",
                        "Identify secure client using this TLS certificate file for the"
                                + " destination cluster"),
                Flag.string("dest-key", "Identify secure client using this TLS key file"),
                Flag.string(
                        "dest-cacert",
                        "Verify certificates of TLS enabled secure servers using this CA bundle"),
                Flag.of(
                        "dest-insecure-transport",
                        FlagType.BOOL,
                        "true",
                        "Disable transport security for client connections"),
                Flag.string(
                        "dest-user",
                        "Destination username[:password] for authentication (prompt if password is"
                                + " not supplied)"),
                Flag.string(
                        "dest-password",
                        "Destination password for authentication (if this option is used, --user"
                                + " option shouldn't include password)"));
    }

    private static void run(Invocation invocation) {
        invocation.requireArguments(1, "make-mirror takes one destination argument");
        FlagValues flags = invocation.flags();
        Optional<ClientConfig.Credentials> credentials =
                CredentialPrompt.resolve(
                        flags.getString("dest-user"),
                        flags.getString("dest-password"),
                        "Destination Password: ",
                        invocation.terminal());
        CommandContext context = CommandContext.create(invocation);
        CommandContext.TlsOptions tlsOptions =
                new CommandContext.TlsOptions(
                        flags.getString("dest-cert"),
                        flags.getString("dest-key"),
                        flags.getString("dest-cacert"),
                        !flags.getBoolean("dest-insecure-transport"),
                        false,
                        "");
        ClientConfig destination =
                context.configFor(invocation.arguments().getFirst(), tlsOptions, credentials);
        if (flags.getBoolean("no-dest-prefix") && !flags.getString("dest-prefix").isEmpty()) {
            throw ExitException.badArguments(
                    "`--dest-prefix` and `--no-dest-prefix` cannot be set at the same time, choose"
                            + " one");
        }
        try (EtcdctlClient sourceClient = context.connectWithoutTimeout();
                EtcdctlClient destinationClient = context.connectWithoutTimeout(destination)) {
            long afterRevision = Math.max(0, flags.getLong("rev") - 1);
            MakeMirrorCommand mirror =
                    new MakeMirrorCommand(sourceClient, destinationClient, flags);
            mirror.startProgressReports(invocation.terminal());
            mirror.run(afterRevision);
        }
    }

    /** Periodically prints the number of mirrored changes until the process exits. */
    private void startProgressReports(Terminal terminal) {
        Thread.ofVirtual()
                .start(() -> {
                    try {
                        while (true) {
                            Thread.sleep(REPORT_INTERVAL);
                            terminal.println(String.valueOf(mirroredCount.get()));
                            terminal.flush();
                        }
                    } catch (InterruptedException e) {
                        Thread.currentThread().interrupt();
                    }
                });
    }

    /**
     * Mirrors changes until the watch ends.
     *
     * @param afterRevision the revision after which to start, or 0 to copy all keys first
     */
    private void run(long afterRevision) {
        long revision = afterRevision == 0 ? copyAllKeys() : afterRevision;
        WatchCreateRequest watchRequest =
                WatchCreateRequest.newBuilder()
                        .setKey(rangeStart())
                        .setRangeEnd(rangeEnd())
                        .setStartRevision(revision + 1)
                        .build();
        try (Watch watch = source.delegate().watch(watchRequest)) {
            for (Optional<WatchResponse> response = watch.next();
                    response.isPresent();
                    response = watch.next()) {
                applyEvents(response.get());
            }
        } catch (CompactedException | WatchCanceledException e) {
            throw new ExitException(
                    ExitException.ERROR, String.valueOf(e.getStatus().getDescription()));
        } catch (StatusRuntimeException e) {
            throw new RpcException(e.getStatus());
        }
    }

    private ByteString rangeStart() {
        return prefix.isEmpty() ? KeyRanges.ZERO : prefix;
    }

    private ByteString rangeEnd() {
        return prefix.isEmpty() ? KeyRanges.ZERO : Keys.prefixEnd(prefix);
    }

    /** Copies all keys as of one revision and returns that revision. */
    private long copyAllKeys() {
        RangeRequest revisionRequest =
                RangeRequest.newBuilder().setKey(rangeStart()).setLimit(1).build();
        long revision =
                source.read(KVGrpc.getRangeMethod(), revisionRequest).getHeader().getRevision();
        RangeRequest.Builder batchRequest =
                RangeRequest.newBuilder()
                        .setKey(rangeStart())
                        .setRangeEnd(rangeEnd())
                        .setLimit(KEYS_PER_BATCH)
                        .setRevision(revision);
        RangeResponse response;
        do {
            response = source.read(KVGrpc.getRangeMethod(), batchRequest.build());
            for (KeyValue kv : response.getKvsList()) {
                destination.write(
                        KVGrpc.getPutMethod(),
                        PutRequest.newBuilder()
                                .setKey(destinationKey(kv.getKey()))
                                .setValue(kv.getValue())
                                .build());
                mirroredCount.incrementAndGet();
                batchRequest.setKey(kv.getKey().concat(KeyRanges.ZERO));
            }
        } while (response.getMore());
        return revision;
    }

    private ByteString destinationKey(ByteString key) {
        return destinationPrefix.concat(key.substring(prefix.size()));
    }

    /**
     * Applies the events of a watch response with one transaction per revision. A revision with
     * more than {@code --max-txn-ops} events is split across several transactions.
     */
    private void applyEvents(WatchResponse response) {
        TxnRequest.Builder txn = TxnRequest.newBuilder();
        long revision = 0;
        for (Event event : response.getEventsList()) {
            long eventRevision = event.getKv().getModRevision();
            boolean isTxnFull = txn.getSuccessCount() == maxTxnOps;
            if (revision != 0 && eventRevision > revision || isTxnFull) commitAndClear(txn);
            revision = eventRevision;
            txn.addSuccess(toRequestOp(event));
            mirroredCount.incrementAndGet();
        }
        commitAndClear(txn);
    }

    private RequestOp toRequestOp(Event event) {
        ByteString key = destinationKey(event.getKv().getKey());
        return switch (event.getType()) {
            case PUT ->
                    RequestOp.newBuilder()
                            .setRequestPut(
                                    PutRequest.newBuilder()
                                            .setKey(key)
                                            .setValue(event.getKv().getValue()))
                            .build();
            case DELETE ->
                    RequestOp.newBuilder()
                            .setRequestDeleteRange(DeleteRangeRequest.newBuilder().setKey(key))
                            .build();
            case UNRECOGNIZED ->
                    throw new ExitException(
                            ExitException.ERROR, "unexpected event type in " + event);
        };
    }

    private void commitAndClear(TxnRequest.Builder txn) {
        if (txn.getSuccessCount() == 0) return;
        destination.write(KVGrpc.getTxnMethod(), txn.build());
        txn.clearSuccess();
    }
}
