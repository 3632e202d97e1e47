package io.quorate.packager;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.FileTime;
import java.nio.file.attribute.PosixFilePermissions;
import java.util.List;

/** Reads the archives with the host's tar, using only options that GNU tar and bsdtar share. */
class TarArchiveTest {
    private static final String LONG_NAME = "n".repeat(120);

    @TempDir Path directory;

    @Test
    void modesLinksAndLongNamesArePreserved() throws IOException {
        String archive = archive("tree", 0700, 0600).toString();
        ExternalTools.run("tar", "-xpzf", archive, "-C", directory.toString());

        assertEquals(
                List.of(
                        "top/",
                        "top/bin/",
                        "top/bin/etcd",
                        "top/bin/etcdctl",
                        "top/bin-link",
                        "top/" + LONG_NAME),
                ExternalTools.run("tar", "-tzf", archive).lines().toList());
        Path top = directory.resolve("top");
        assertEquals("rwxr-xr-x", mode(top.resolve("bin")));
        assertEquals("rwxr-xr-x", mode(top.resolve("bin/etcd")));
        assertEquals("rw-r--r--", mode(top.resolve(LONG_NAME)));
        assertEquals("program", Files.readString(top.resolve("bin/etcdctl")));
        assertTrue(Files.isSameFile(top.resolve("bin/etcd"), top.resolve("bin/etcdctl")));
        assertEquals(Path.of("bin/etcd"), Files.readSymbolicLink(top.resolve("bin-link")));
        assertEquals(
                FileTrees.TIMESTAMP, Files.getLastModifiedTime(top.resolve(LONG_NAME)).toInstant());
    }

    @Test
    void archiveDependsOnNeitherTheUmaskNorTheTime() throws IOException {
        assertEquals(
                -1, Files.mismatch(archive("first", 0700, 0600), archive("second", 0775, 0664)));
    }

    private Path archive(String name, int programMode, int fileMode) throws IOException {
        Path tree = directory.resolve(name);
        Path program = tree.resolve("bin/etcd");
        FileTrees.write(program, "program");
        FileTrees.setMode(program, programMode);
        Files.setLastModifiedTime(program, FileTime.fromMillis(1000L * programMode));
        Files.createLink(tree.resolve("bin/etcdctl"), program);
        Files.createSymbolicLink(tree.resolve("bin-link"), Path.of("bin/etcd"));
        FileTrees.setMode(Files.createFile(tree.resolve(LONG_NAME)), fileMode);
        Path archive = directory.resolve(name + ".tar.gz");
        TarArchive.write(archive, tree, "top");
        return archive;
    }

    private static String mode(Path path) throws IOException {
        return PosixFilePermissions.toString(Files.getPosixFilePermissions(path));
    }
}
