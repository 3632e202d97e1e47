package io.quorate.etcdctl.command.utility;

import com.google.protobuf.ByteString;

import io.grpc.StatusRuntimeException;
import io.quorate.api.client.CompactedException;
import io.quorate.api.client.Keys;
import io.quorate.api.client.Watch;
import io.quorate.api.client.WatchCanceledException;
import io.quorate.api.client.connection.ClientConfig;
import io.quorate.api.common.Latin1Strings;
import io.quorate.api.common.Product;
import io.quorate.api.proto.Compare;
import io.quorate.api.proto.DeleteRangeRequest;
import io.quorate.api.proto.KVGrpc;
import io.quorate.api.proto.PutRequest;
import io.quorate.api.proto.RangeRequest;
import io.quorate.api.proto.RangeResponse;
import io.quorate.api.proto.RequestOp;
import io.quorate.api.proto.ResponseHeader;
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

import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HexFormat;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeSet;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.Consumer;

/**
 * The {@code make-mirror} command, which copies keys to another cluster and then replicates their
 * changes with one transaction per revision. After the copy, it deletes the keys that an earlier
 * run has written and the source no longer has; see {@link MirrorJournal}.
 */
public final class MakeMirrorCommand {
    private static final int KEYS_PER_BATCH = 1000;
    private static final Duration REPORT_INTERVAL = Duration.ofSeconds(30);

    private final Invocation invocation;
    private final MirrorJournal journal;
    private final EtcdctlClient source;
    private final EtcdctlClient destination;
    private final ByteString prefix;
    private final ByteString destinationPrefix;
    private final long maxTxnOps;
    private final AtomicLong mirroredCount = new AtomicLong();

    private MakeMirrorCommand(
            EtcdctlClient source,
            EtcdctlClient destination,
            MirrorJournal journal,
            Invocation invocation) {
        FlagValues flags = invocation.flags();
        this.invocation = invocation;
        this.journal = journal;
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
                EtcdctlClient destinationClient = context.connectWithoutTimeout(destination);
                var journal =
                        new MirrorJournal(failure ->
                                warn(
                                        invocation,
                                        "cannot record the mirrored keys ("
                                                + Latin1Strings.encodeUtf8(failure.toString())
                                                + "); set XDG_STATE_HOME to a writable directory"))) {
            long afterRevision = Math.max(0, flags.getLong("rev") - 1);
            MakeMirrorCommand mirror =
                    new MakeMirrorCommand(sourceClient, destinationClient, journal, invocation);
            mirror.startProgressReports(invocation.terminal());
            mirror.run(afterRevision);
        }
    }

    private static void warn(Invocation invocation, String problem) {
        invocation
                .terminal()
                .printlnErr(
                        "Warning: "
                                + problem
                                + ", or keys that are deleted while the mirror is stopped remain in"
                                + " the destination");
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
        long revision = prepare(afterRevision);
        WatchCreateRequest watchRequest =
                WatchCreateRequest.newBuilder()
                        .setKey(Keys.prefixStart(prefix))
                        .setRangeEnd(Keys.prefixEnd(prefix))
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

    /** Opens the journal, copies the keys if necessary, and returns the mirrored revision. */
    private long prepare(long afterRevision) {
        var request = RangeRequest.newBuilder().setKey(Keys.prefixStart(prefix)).setLimit(1);
        ResponseHeader header = source.read(KVGrpc.getRangeMethod(), request.build()).getHeader();
        long revision = header.getRevision();
        Map<Long, MirrorJournal.Values> leftovers =
                journal.open(stateDirectory(), journalName(header.getClusterId()), revision);
        if (afterRevision != 0) return afterRevision;
        forEachKey(
                source,
                prefix,
                revision,
                kv -> {
                    ByteString key = destinationKey(kv.getKey());
                    leftovers.remove(journal.hash(key));
                    journal.recordPut(key, kv.getValue(), revision);
                    destination.write(
                            KVGrpc.getPutMethod(),
                            PutRequest.newBuilder().setKey(key).setValue(kv.getValue()).build());
                    mirroredCount.incrementAndGet();
                });
        if (!leftovers.isEmpty()) deleteLeftovers(leftovers);
        return revision;
    }

    private Path stateDirectory() {
        Map<String, String> environment = invocation.environment();
        String base = environment.getOrDefault("XDG_STATE_HOME", "");
        if (base.isEmpty()) base = environment.getOrDefault("HOME", "") + "/.local/state";
        return Path.of(Latin1Strings.decodeUtf8(base), Product.CURRENT.client());
    }

    /** Includes the endpoints, because all clusters with the default settings have the same ID. */
    private String journalName(long sourceClusterId) {
        String identity =
                String.join(
                        " ",
                        Long.toHexString(sourceClusterId),
                        new TreeSet<>(source.delegate().config().endpoints()).toString(),
                        invocation.arguments().getFirst(),
                        HexFormat.of().formatHex(prefix.toByteArray()),
                        HexFormat.of().formatHex(destinationPrefix.toByteArray()));
        return "mirror-" + Long.toHexString(journal.hash(ByteString.copyFromUtf8(identity)));
    }

    /** Deletes mirrored keys that the source no longer has, unless others have changed them. */
    private void deleteLeftovers(Map<Long, MirrorJournal.Values> leftovers) {
        try {
            forEachKey(
                    destination,
                    destinationPrefix,
                    0,
                    kv -> {
                        MirrorJournal.Values mirrored = leftovers.get(journal.hash(kv.getKey()));
                        if (mirrored != null && mirrored.contains(journal.hash(kv.getValue()))) {
                            deleteIfUnchanged(kv);
                        }
                    });
            leftovers.keySet().forEach(journal::recordDeletion);
        } catch (RpcException e) {
            if (!e.hasDescription("etcdserver: permission denied")) throw e;
            warn(invocation, "cannot read the destination; let --dest-user read the prefix");
        }
    }

    private void deleteIfUnchanged(KeyValue kv) {
        var isUnchanged =
                Compare.newBuilder()
                        .setKey(kv.getKey())
                        .setTarget(Compare.CompareTarget.MOD)
                        .setResult(Compare.CompareResult.EQUAL)
                        .setModRevision(kv.getModRevision());
        var txn = TxnRequest.newBuilder().addCompare(isUnchanged).addSuccess(deletion(kv.getKey()));
        destination.write(KVGrpc.getTxnMethod(), txn.build());
        mirroredCount.incrementAndGet();
    }

    /**
     * Reads the keys with a prefix in batches.
     *
     * @param revision 0 to read each batch at the current revision
     */
    private static void forEachKey(
            EtcdctlClient client, ByteString keyPrefix, long revision, Consumer<KeyValue> action) {
        RangeRequest.Builder batchRequest =
                RangeRequest.newBuilder()
                        .setKey(Keys.prefixStart(keyPrefix))
                        .setRangeEnd(Keys.prefixEnd(keyPrefix))
                        .setLimit(KEYS_PER_BATCH)
                        .setRevision(revision);
        RangeResponse response;
        do {
            response = client.read(KVGrpc.getRangeMethod(), batchRequest.build());
            for (KeyValue kv : response.getKvsList()) {
                action.accept(kv);
                batchRequest.setKey(kv.getKey().concat(KeyRanges.ZERO));
            }
        } while (response.getMore());
    }

    private ByteString destinationKey(ByteString key) {
        return destinationPrefix.concat(key.substring(prefix.size()));
    }

    /**
     * Applies the events of a watch response with one transaction per revision. A revision with
     * more than {@code --max-txn-ops} events is split across several transactions.
     */
    private void applyEvents(WatchResponse response) {
        // A revision can delete and put the same key, but a request may name it only once.
        Map<ByteString, Event> txn = new LinkedHashMap<>();
        long revision = 0;
        for (Event event : response.getEventsList()) {
            long eventRevision = event.getKv().getModRevision();
            ByteString key = destinationKey(event.getKv().getKey());
            boolean isTxnFull = txn.size() == maxTxnOps && !txn.containsKey(key);
            if (eventRevision > revision || isTxnFull) commitAndClear(txn);
            revision = eventRevision;
            txn.put(key, event);
            mirroredCount.incrementAndGet();
        }
        commitAndClear(txn);
    }

    private void commitAndClear(Map<ByteString, Event> lastEvents) {
        if (lastEvents.isEmpty()) return;
        TxnRequest.Builder txn = TxnRequest.newBuilder();
        List<ByteString> deletedKeys = new ArrayList<>();
        lastEvents.forEach((key, event) -> {
            KeyValue kv = event.getKv();
            switch (event.getType()) {
                case PUT -> {
                    journal.recordPut(key, kv.getValue(), kv.getModRevision());
                    var put = PutRequest.newBuilder().setKey(key).setValue(kv.getValue());
                    txn.addSuccess(RequestOp.newBuilder().setRequestPut(put));
                }
                case DELETE -> {
                    deletedKeys.add(key);
                    txn.addSuccess(deletion(key));
                }
                case UNRECOGNIZED ->
                        throw new ExitException(
                                ExitException.ERROR, "unexpected event type in " + event);
            }
        });
        destination.write(KVGrpc.getTxnMethod(), txn.build());
        deletedKeys.forEach(key -> journal.recordDeletion(journal.hash(key)));
        lastEvents.clear();
    }

    private static RequestOp deletion(ByteString key) {
        var delete = DeleteRangeRequest.newBuilder().setKey(key);
        return RequestOp.newBuilder().setRequestDeleteRange(delete).build();
    }
}
