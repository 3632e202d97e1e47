package io.quorate.backend.xodus;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

import quorate.shaded.jetbrains.exodus.env.Environment;
import quorate.shaded.jetbrains.exodus.env.EnvironmentConfig;
import quorate.shaded.jetbrains.exodus.env.Environments;
import quorate.shaded.jetbrains.exodus.env.ReadWriteTransaction;
import quorate.shaded.jetbrains.exodus.tree.ExpiredLoggableCollection;

import java.io.File;
import java.lang.classfile.ClassFile;
import java.lang.classfile.constantpool.MethodRefEntry;
import java.lang.classfile.constantpool.PoolEntry;
import java.nio.file.FileSystem;
import java.nio.file.FileSystems;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.stream.Stream;

/** Verifies the relocation and the patches of {@code backends/xodus-shaded}. */
class XodusPatchTest {
    /** The garbage collector makes such a commit for a file without live records. */
    @Test
    void emptyCommitLeavesNoGarbageForLaterCommits(@TempDir File directory) {
        try (Environment environment = open(directory)) {
            environment.executeInTransaction(
                    transaction -> assertTrue(((ReadWriteTransaction) transaction).forceFlush()));
        }

        assertEquals(0, ExpiredLoggableCollection.getEMPTY().getSize());
    }

    @Test
    void noThreadIsSharedBetweenEnvironments(@TempDir File directory) {
        open(directory).close();

        for (Thread thread : Thread.getAllStackTraces().keySet()) {
            assertFalse(
                    thread.getName().matches("Exodus shared .*|threadJobProcessorPoolSpawner"),
                    thread::getName);
        }
    }

    /** The garbage collector would wait for as long as the wall clock has been set back. */
    @Test
    void noClassReadsTheWallClock() throws Exception {
        Path location =
                Path.of(
                        Environment.class
                                .getProtectionDomain()
                                .getCodeSource()
                                .getLocation()
                                .toURI());
        try (FileSystem jar =
                        Files.isDirectory(location) ? null : FileSystems.newFileSystem(location);
                Stream<Path> files = Files.walk(jar == null ? location : jar.getPath("/"))) {
            List<Path> classes = files.filter(file -> file.toString().endsWith(".class")).toList();
            assertFalse(classes.isEmpty());
            for (Path file : classes) {
                for (PoolEntry entry : ClassFile.of().parse(file).constantPool()) {
                    assertFalse(
                            entry instanceof MethodRefEntry method
                                    && method.name().equalsString("currentTimeMillis"),
                            file::toString);
                }
            }
        }
    }

    /** The name looks like that of a system property, but existing data directories contain it. */
    @Test
    void storeOfTheGarbageCollectorKeepsItsName(@TempDir File directory) {
        open(directory).close();

        try (Environment environment = open(directory)) {
            environment.executeInReadonlyTransaction(
                    txn -> assertTrue(environment.storeExists("exodus.gc.up", txn)));
        }
    }

    /** Opens an environment with a separate cache, as the backend does. */
    private static Environment open(File directory) {
        return Environments.newInstance(
                directory, new EnvironmentConfig().setLogCacheShared(false));
    }
}
