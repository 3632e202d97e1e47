package io.quorate.etcdctl.command.cluster;

import com.google.protobuf.ByteString;

import io.quorate.api.client.ResponseStream;
import io.quorate.api.common.ByteSizes;
import io.quorate.api.common.DurableFiles;
import io.quorate.api.common.GoFormat;
import io.quorate.api.common.Latin1Strings;
import io.quorate.api.common.Platform;
import io.quorate.api.common.Sha256;
import io.quorate.api.common.SnapshotExtensions;
import io.quorate.api.proto.MaintenanceGrpc;
import io.quorate.api.proto.SnapshotRequest;
import io.quorate.api.proto.SnapshotResponse;
import io.quorate.cli.Command;
import io.quorate.cli.Invocation;
import io.quorate.cli.terminal.ExitException;
import io.quorate.cli.terminal.LogLine;
import io.quorate.etcdctl.command.utility.DataDirCommand;
import io.quorate.etcdctl.connection.CommandContext;
import io.quorate.etcdctl.connection.EtcdctlClient;
import io.quorate.etcdctl.connection.RpcException;

import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.channels.FileChannel;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.security.MessageDigest;
import java.time.Duration;
import java.time.Instant;
import java.util.Optional;
import java.util.Set;

/**
 * The {@code snapshot save} command. It downloads a member's database to {@code FILE.part},
 * verifies the SHA-256 checksum, syncs the file and then renames it.
 */
public final class SnapshotCommand {
    private static final String EXAMPLE =
            """
            # Save snapshot to a given file
            etcdctl snapshot save /backup/etcd-snapshot.db

            # Get snapshot from given address and save it to file
            etcdctl snapshot save --endpoints=127.0.0.1:3000 /backup/etcd-snapshot.db

            # Get snapshot from given address with certificates
            etcdctl --endpoints=https://127.0.0.1:2379 --cacert=/etc/etcd/ca.crt --cert=/etc/etcd/etcd.crt --key=/etc/etcd/etcd.key snapshot save /backup/etcd-snapshot.db

            # Get snapshot with certain user and password
            etcdctl --user=root --password=password123 snapshot save /backup/etcd-snapshot.db

            # Get snapshot from given address with timeout
            etcdctl --endpoints=https://127.0.0.1:2379 --dial-timeout=20s snapshot save /backup/etcd-snapshot.db

            # Save snapshot with desirable time format
            etcdctl snapshot save /mnt/backup/etcd/backup_$(date +%Y%m%d_%H%M%S).db
            """
                    .indent(2)
                    .stripTrailing();

    private static final int CHECKSUM_BYTES = 32;

    /** The database size is a multiple of this block size, so any remainder is the checksum. */
    private static final int BLOCK_BYTES = 512;

    private final CommandContext context;
    private final Path file;
    private final Path partFile;
    private final MessageDigest digest = Sha256.newDigest();
    private ByteString unhashedTail = ByteString.EMPTY;
    private long downloadedBytes;
    private String serverVersion = "";
    private boolean mayBeStale;

    private SnapshotCommand(CommandContext context, String name) {
        this.context = context;
        this.file = Path.of(Latin1Strings.decodeUtf8(name));
        this.partFile = Path.of(Latin1Strings.decodeUtf8(name) + ".part");
    }

    public static Command command() {
        return Command.parent(
                        "snapshot <subcommand>",
                        "Manages etcd node snapshots",
                        "",
                        Command.leaf(
                                        "save <filename>",
                                        "Stores an etcd node backend snapshot to a given file",
                                        SnapshotCommand::run)
                                .withExample(EXAMPLE),
                        DataDirCommand.snapshotRestore(),
                        DataDirCommand.snapshotStatus())
                .withExample(EXAMPLE);
    }

    private static void run(Invocation invocation) {
        String name = invocation.requireArgument("snapshot save expects one argument <filename>");
        CommandContext context = CommandContext.create(invocation);
        if (context.endpoints().size() != 1) {
            throw snapshotError(
                    "snapshot must be requested to one selected node, not multiple ["
                            + String.join(" ", context.endpoints())
                            + "]");
        }
        SnapshotCommand command = new SnapshotCommand(context, name);
        try (EtcdctlClient client = context.connectWithoutTimeout()) {
            command.save(client);
        } catch (RpcException e) {
            throw snapshotError(e.getMessage());
        }
        if (command.mayBeStale) {
            invocation
                    .terminal()
                    .printlnErr(
                            "Warning: the member could not reach a quorum, so the snapshot may be stale and lack acknowledged writes. If the cluster has a quorum, save a snapshot from another member.");
        }
        invocation.terminal().println("Snapshot saved at " + name);
        if (!command.serverVersion.isEmpty()) {
            invocation
                    .terminal()
                    .println("Server version " + Latin1Strings.encodeUtf8(command.serverVersion));
        }
    }

    private static ExitException snapshotError(String reason) {
        return new ExitException(ExitException.INTERRUPTED, reason);
    }

    private LogLine newLogLine(String message) {
        return new LogLine("info", Instant.now(), "", "snapshot/SnapshotCommand.java", message);
    }

    private static LogLine newClientLogLine(String message) {
        return new LogLine(
                "info", Instant.now(), "client", "snapshot/SnapshotCommand.java", message);
    }

    private void log(LogLine line) {
        context.terminal().printlnErr(line.toString());
    }

    private void save(EtcdctlClient client) {
        try {
            download(client);
            DurableFiles.publish(partFile, file);
        } catch (IOException e) {
            throw snapshotError(
                    "could not write snapshot: " + Latin1Strings.encodeUtf8(String.valueOf(e)));
        } finally {
            deletePartFile();
        }
        log(newLogLine("saved").with("path", Latin1Strings.encodeUtf8(file.toString())));
    }

    private void deletePartFile() {
        try {
            Files.deleteIfExists(partFile);
        } catch (IOException e) {
            log(
                    new LogLine(
                                    "error",
                                    Instant.now(),
                                    "",
                                    "snapshot/SnapshotCommand.java",
                                    "Failed to cleanup .part file")
                            .with("error", Latin1Strings.encodeUtf8(String.valueOf(e))));
        }
    }

    private void download(EtcdctlClient client) throws IOException {
        // The default command timeout does not apply to snapshots.
        Duration timeout =
                context.flags().isSet("command-timeout") ? context.timeout() : Duration.ZERO;
        try (FileChannel channel = openPartFile()) {
            log(
                    newLogLine("created temporary db file")
                            .with("path", Latin1Strings.encodeUtf8(partFile.toString())));
            long start = System.nanoTime();
            try (ResponseStream<SnapshotResponse> chunks =
                    client.stream(
                            MaintenanceGrpc.getSnapshotMethod(),
                            SnapshotRequest.getDefaultInstance(),
                            timeout)) {
                log(newClientLogLine("opened snapshot stream; downloading"));
                writeChunks(client, chunks, channel);
            }
            verifyChecksum();
            log(
                    newLogLine("fetched snapshot")
                            .with("endpoint", context.endpoints().getFirst())
                            .with("size", ByteSizes.format(downloadedBytes))
                            .with(
                                    "took",
                                    GoFormat.formatDuration(
                                            Duration.ofNanos(System.nanoTime() - start)))
                            .with("etcd-version", Latin1Strings.encodeUtf8(serverVersion)));
        }
    }

    private FileChannel openPartFile() {
        try {
            // Another user may have left a link, or a file that it can read.
            Files.deleteIfExists(partFile);
            return FileChannel.open(
                    partFile,
                    Set.of(StandardOpenOption.WRITE, StandardOpenOption.CREATE_NEW),
                    Platform.ownerOnlyFile());
        } catch (IOException e) {
            String name = Latin1Strings.encodeUtf8(partFile.toString());
            String reason =
                    e instanceof NoSuchFileException
                            ? "no such file or directory"
                            : Latin1Strings.encodeUtf8(String.valueOf(e.getMessage()));
            throw snapshotError("could not open " + name + " (open " + name + ": " + reason + ")");
        }
    }

    private void writeChunks(
            EtcdctlClient client, ResponseStream<SnapshotResponse> chunks, FileChannel channel)
            throws IOException {
        Optional<SnapshotResponse> chunk = client.next(chunks);
        chunk.ifPresent(firstChunk -> serverVersion = firstChunk.getVersion());
        log(newLogLine("fetching snapshot").with("endpoint", context.endpoints().getFirst()));
        for (; chunk.isPresent(); chunk = client.next(chunks)) {
            mayBeStale |= chunk.get().getUnknownFields().hasField(SnapshotExtensions.STALE_FIELD);
            ByteString blob = chunk.get().getBlob();
            for (ByteBuffer buffer : blob.asReadOnlyByteBufferList()) {
                while (buffer.hasRemaining()) channel.write(buffer);
            }
            downloadedBytes += blob.size();
            updateDigest(blob);
        }
        log(newClientLogLine("completed snapshot read; closing"));
    }

    /** Updates the digest, holding back the last 32 bytes, which may be the checksum. */
    private void updateDigest(ByteString blob) {
        ByteString pending = unhashedTail.concat(blob);
        int hashableLength = Math.max(0, pending.size() - CHECKSUM_BYTES);
        for (ByteBuffer buffer : pending.substring(0, hashableLength).asReadOnlyByteBufferList()) {
            digest.update(buffer);
        }
        unhashedTail = ByteString.copyFrom(pending.substring(hashableLength).toByteArray());
    }

    private void verifyChecksum() {
        if (downloadedBytes % BLOCK_BYTES != CHECKSUM_BYTES) {
            throw snapshotError("sha256 checksum not found [bytes: " + downloadedBytes + "]");
        }
        if (!MessageDigest.isEqual(digest.digest(), unhashedTail.toByteArray())) {
            throw snapshotError(
                    "sha256 checksum mismatch in the downloaded snapshot ("
                            + downloadedBytes
                            + " bytes); save it again");
        }
    }
}
