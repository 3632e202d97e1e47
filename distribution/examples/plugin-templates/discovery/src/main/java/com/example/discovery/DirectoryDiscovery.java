package com.example.discovery;

import io.quorate.spi.discovery.DiscoveryEnv;
import io.quorate.spi.discovery.DiscoveryException;
import io.quorate.spi.discovery.DiscoveryProvider;
import io.quorate.spi.discovery.InitialCluster;
import io.quorate.spi.plugin.Settings;

import java.io.IOException;
import java.nio.file.FileAlreadyExistsException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.StringJoiner;
import java.util.UUID;
import java.util.stream.Collectors;
import java.util.stream.LongStream;

/**
 * Discovers the initial cluster through a directory that all initial members share. The directory
 * has one slot per member. A member claims a slot by creating a hard link, which atomically either
 * publishes its complete content or fails because the slot is taken.
 */
public final class DirectoryDiscovery implements DiscoveryProvider {
    /** The plugin name that users pass on the command line. */
    static final String NAME = "directory";

    private static final Duration POLL_INTERVAL = Duration.ofMillis(100);

    @Override
    public String name() {
        return NAME;
    }

    @Override
    public String description() {
        return "discovery through a shared directory";
    }

    @Override
    public int spiMajor() {
        return SPI_MAJOR;
    }

    @Override
    public int spiMinor() {
        return SPI_MINOR;
    }

    @Override
    public void checkSettings(Settings settings) {
        Options.read(settings);
    }

    @Override
    public InitialCluster discover(DiscoveryEnv env) {
        Options options = Options.read(env.settings());
        String path = options.path();
        long size = options.size();
        List<Path> slots =
                LongStream.range(0, size).mapToObj(i -> Path.of(path, "slot-" + i)).toList();
        String localEntry =
                env.peerUrls().stream()
                        .map(url -> env.name() + "=" + url)
                        .collect(Collectors.joining(","));
        try {
            claimSlot(Path.of(path), slots, localEntry);
            StringJoiner members = new StringJoiner(",");
            for (Path slot : slots) {
                while (!Files.exists(slot)) Thread.sleep(POLL_INTERVAL);
                members.add(Files.readString(slot));
            }
            InitialCluster cluster = InitialCluster.parse(members.toString(), env.token());
            if (cluster.peerUrls().size() != size) {
                throw new DiscoveryException(
                        "duplicate name in "
                                + members
                                + "; give each member a unique --name, and specify an empty directory");
            }
            return cluster;
        } catch (IOException e) {
            throw new DiscoveryException(
                    "cannot use "
                            + path
                            + " for discovery ("
                            + e
                            + "); specify a directory that all initial members can write to",
                    e);
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
            throw new DiscoveryException(
                    "interrupted while waiting for the other initial members", e);
        }
    }

    /** Claims the first free slot. Idempotent: a member that retries finds its own slot. */
    private static void claimSlot(Path directory, List<Path> slots, String localEntry)
            throws IOException {
        Path tempFile =
                Files.writeString(directory.resolve("tmp-" + UUID.randomUUID()), localEntry);
        try {
            for (Path slot : slots) {
                try {
                    Files.createLink(slot, tempFile);
                    return;
                } catch (FileAlreadyExistsException e) {
                    if (Files.readString(slot).equals(localEntry)) return;
                }
            }
        } finally {
            Files.delete(tempFile);
        }
        throw new DiscoveryException(
                "all slots in "
                        + directory
                        + " are taken; join with etcdctl member add, or specify an empty"
                        + " directory");
    }

    private record Options(String path, long size) {
        static Options read(Settings settings) {
            String path = settings.getString("path", "");
            long size = settings.getLong("size", 3, 1, 99);
            settings.rejectUnknown();
            if (path.isEmpty()) {
                throw new IllegalArgumentException(
                        "missing setting; pass --discovery-setting " + NAME + ".path=DIRECTORY");
            }
            return new Options(path, size);
        }
    }
}
