package io.quorate.packager;

import org.apache.commons.compress.archivers.tar.TarArchiveEntry;
import org.apache.commons.compress.archivers.tar.TarArchiveOutputStream;
import org.apache.commons.compress.archivers.tar.TarConstants;

import java.io.IOException;
import java.io.OutputStream;
import java.nio.file.Files;
import java.nio.file.LinkOption;
import java.nio.file.Path;
import java.nio.file.attribute.BasicFileAttributes;
import java.nio.file.attribute.FileTime;
import java.util.HashMap;
import java.util.Map;
import java.util.zip.GZIPOutputStream;

/**
 * Writes reproducible {@code .tar.gz} files. Entries are sorted by name, belong to root, and have a
 * fixed timestamp and mode 755 or 644. Symbolic links and hard links are preserved.
 */
final class TarArchive {
    private static final int BUFFER_BYTES = 64 << 10;

    private final TarArchiveOutputStream out;

    /** The name under which each file was first stored, for its other hard links. */
    private final Map<Object, String> namesByFileKey = new HashMap<>();

    private TarArchive(TarArchiveOutputStream out) {
        this.out = out;
    }

    /**
     * Archives a directory.
     *
     * @param name the directory's name in the archive, or {@code .}
     */
    static void write(Path archive, Path directory, String name) throws IOException {
        try (OutputStream file = Files.newOutputStream(archive);
                var out =
                        new TarArchiveOutputStream(
                                new GZIPOutputStream(file, BUFFER_BYTES),
                                TarConstants.DEFAULT_BLKSIZE,
                                "UTF-8")) {
            out.setLongFileMode(TarArchiveOutputStream.LONGFILE_GNU);
            new TarArchive(out).add(directory, name);
        }
    }

    private void add(Path path, String name) throws IOException {
        var attributes =
                Files.readAttributes(path, BasicFileAttributes.class, LinkOption.NOFOLLOW_LINKS);
        TarArchiveEntry entry = describe(path, name, attributes);
        entry.setIds(0, 0);
        entry.setNames("", "");
        entry.setLastModifiedTime(FileTime.from(FileTrees.TIMESTAMP));
        entry.setMode(attributes.isSymbolicLink() ? 0777 : Files.isExecutable(path) ? 0755 : 0644);
        out.putArchiveEntry(entry);
        if (entry.getSize() > 0) Files.copy(path, out);
        out.closeArchiveEntry();
        if (!attributes.isDirectory()) return;
        for (Path child : FileTrees.list(path)) add(child, name + "/" + child.getFileName());
    }

    private TarArchiveEntry describe(Path path, String name, BasicFileAttributes attributes)
            throws IOException {
        if (attributes.isDirectory()) return new TarArchiveEntry(name + "/", TarConstants.LF_DIR);
        if (attributes.isSymbolicLink()) {
            return link(name, TarConstants.LF_SYMLINK, Files.readSymbolicLink(path).toString());
        }
        Object key = attributes.fileKey();
        String firstName = key == null ? null : namesByFileKey.putIfAbsent(key, name);
        if (firstName != null) return link(name, TarConstants.LF_LINK, firstName);
        var entry = new TarArchiveEntry(name, TarConstants.LF_NORMAL);
        entry.setSize(attributes.size());
        return entry;
    }

    private static TarArchiveEntry link(String name, byte type, String target) {
        var entry = new TarArchiveEntry(name, type);
        entry.setLinkName(target);
        return entry;
    }
}
