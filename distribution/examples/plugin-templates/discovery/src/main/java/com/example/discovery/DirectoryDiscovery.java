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
 * Founders meet in a folder that all of them see. It has a seat for each: a file that a member
 * takes by a hard link, which either comes with its whole content or fails because the seat is
 * taken.
 */
public final class DirectoryDiscovery implements DiscoveryProvider {
    /** What users write on the command line. */
    static final String NAME = "folder";

    private static final Duration POLL_INTERVAL = Duration.ofMillis(100);

    @Override
    public String name() {
        return NAME;
    }

    @Override
    public String description() {
        return "founders that meet in a shared folder";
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
    public InitialCluster discover(DiscoveryEnv env) {
        Settings settings = env.settings();
        String path = settings.getString("path", "");
        long size = settings.getLong("size", 3, 1, 99);
        settings.rejectUnknown();
        if (path.isEmpty()) {
            throw new IllegalArgumentException("give --discovery-setting " + NAME + ".path=FOLDER");
        }
        List<Path> slots =
                LongStream.range(0, size).mapToObj(i -> Path.of(path, "seat-" + i)).toList();
        String self =
                env.peerUrls().stream()
                        .map(url -> env.name() + "=" + url)
                        .collect(Collectors.joining(","));
        try {
            claimSlot(Path.of(path), slots, self);
            StringJoiner members = new StringJoiner(",");
            for (Path slot : slots) {
                while (!Files.exists(slot)) Thread.sleep(POLL_INTERVAL);
                members.add(Files.readString(slot));
            }
            return InitialCluster.parse(members.toString(), env.token());
        } catch (IOException e) {
            throw new DiscoveryException(
                    "cannot meet in "
                            + path
                            + " ("
                            + e
                            + "); name a folder that all founders may write",
                    e);
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
            throw new DiscoveryException("interrupted while waiting for the other founders", e);
        }
    }

    /** A member that asks again finds the seat that it has. */
    private static void claimSlot(Path directory, List<Path> slots, String self)
            throws IOException {
        Path tempFile = Files.writeString(directory.resolve("draft-" + UUID.randomUUID()), self);
        try {
            for (Path slot : slots) {
                try {
                    Files.createLink(slot, tempFile);
                    return;
                } catch (FileAlreadyExistsException e) {
                    if (Files.readString(slot).equals(self)) return;
                }
            }
        } finally {
            Files.delete(tempFile);
        }
        throw new DiscoveryException(
                "all seats in "
                        + directory
                        + " are taken; join by etcdctl member add, or name an empty folder");
    }
}
