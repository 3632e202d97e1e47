package com.example.discovery;

import io.quorate.spi.discovery.DiscoveryEnv;
import io.quorate.spi.discovery.DiscoveryException;
import io.quorate.spi.discovery.DiscoveryProvider;
import io.quorate.spi.discovery.Founders;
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
public final class FolderDiscovery implements DiscoveryProvider {
    /** What users write on the command line. */
    static final String NAME = "folder";

    private static final Duration POLL = Duration.ofMillis(100);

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
    public Founders find(DiscoveryEnv env) {
        Settings settings = env.settings();
        String path = settings.text("path", "");
        long size = settings.number("size", 3, 1, 99);
        settings.refuseUnknown();
        if (path.isEmpty()) {
            throw new IllegalArgumentException("give --discovery-setting " + NAME + ".path=FOLDER");
        }
        List<Path> seats =
                LongStream.range(0, size).mapToObj(i -> Path.of(path, "seat-" + i)).toList();
        String self =
                env.peerUrls().stream()
                        .map(url -> env.name() + "=" + url)
                        .collect(Collectors.joining(","));
        try {
            takeSeat(Path.of(path), seats, self);
            StringJoiner all = new StringJoiner(",");
            for (Path seat : seats) {
                while (!Files.exists(seat)) Thread.sleep(POLL);
                all.add(Files.readString(seat));
            }
            return Founders.parse(all.toString(), env.token());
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
    private static void takeSeat(Path folder, List<Path> seats, String self) throws IOException {
        Path draft = Files.writeString(folder.resolve("draft-" + UUID.randomUUID()), self);
        try {
            for (Path seat : seats) {
                try {
                    Files.createLink(seat, draft);
                    return;
                } catch (FileAlreadyExistsException taken) {
                    if (Files.readString(seat).equals(self)) return;
                }
            }
        } finally {
            Files.delete(draft);
        }
        throw new DiscoveryException(
                "all seats in "
                        + folder
                        + " are taken; join by etcdctl member add, or name an empty folder");
    }
}
