package io.quorate.engine.server.support;

import io.quorate.api.common.ConfigException;
import io.quorate.engine.server.storage.DataDirectory;
import io.quorate.engine.server.storage.MemberDescriptor;
import io.quorate.engine.server.storage.MemberLayout;
import io.quorate.engine.service.support.MemberReport;
import io.quorate.engine.service.support.MemberReport.Part;
import io.quorate.spi.storage.FormatMarker;
import io.quorate.spi.storage.StorageException;
import io.quorate.spi.toolkit.NioFileIo;

import java.io.IOException;
import java.nio.file.FileStore;
import java.nio.file.Files;
import java.nio.file.LinkOption;
import java.nio.file.Path;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;

/** Describes a member's files. It opens no store, so it works whether or not the member runs. */
final class DiskReport {
    private static final int MAX_FILES = 500;

    private DiskReport() {}

    /**
     * Adds the file systems, the formats and the list of files, and warns of what is unreadable.
     */
    static void addTo(MemberReport report, MemberLayout layout) {
        if (!Files.isDirectory(layout.memberDir())) {
            report.add(Part.DISK, layout.memberDir() + " does not exist.");
            return;
        }
        try {
            List<String> files = new ArrayList<>();
            list(layout.memberDir(), files);
            if (!layout.logDir().startsWith(layout.memberDir())) list(layout.logDir(), files);
            report.add(Part.DISK, files).add(Part.DISK, "");
            report.add(
                    Part.DISK,
                    "Descriptor: "
                            + MemberDescriptor.read(layout).map(String::valueOf).orElse("none"));
            for (Path store : List.of(layout.logDir(), layout.stateDir())) {
                if (Files.isDirectory(store)) report.add(Part.DISK, describeStore(store));
            }
        } catch (IOException | ConfigException | StorageException e) {
            report.add(
                    Part.WARNINGS,
                    "The data directory is damaged or unreadable: " + e.getMessage());
        }
    }

    private static String describeStore(Path directory) throws IOException {
        FileStore fileSystem = Files.getFileStore(directory);
        return "%s: %s, on %s with %d of %d MiB free"
                .formatted(
                        directory,
                        FormatMarker.find(new NioFileIo(), directory)
                                .map(marker -> marker.plugin() + " format " + marker.format())
                                .orElse("no STAMP file"),
                        fileSystem.type(),
                        fileSystem.getUsableSpace() >> 20,
                        fileSystem.getTotalSpace() >> 20);
    }

    /** A running member may delete a file meanwhile, which then has the size 0. */
    private static void list(Path directory, List<String> lines) {
        for (String name : DataDirectory.listNames(directory)) {
            if (lines.size() >= MAX_FILES) return;
            Path path = directory.resolve(name);
            if (!Files.isDirectory(path, LinkOption.NOFOLLOW_LINKS)) {
                Instant modified = Instant.ofEpochSecond(path.toFile().lastModified() / 1000);
                lines.add("%12d %s %s".formatted(path.toFile().length(), modified, path));
            } else if (Files.isReadable(path)) {
                list(path, lines);
            }
        }
    }
}
