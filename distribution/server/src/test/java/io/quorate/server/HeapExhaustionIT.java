package io.quorate.server;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.quorate.api.client.Client;
import io.quorate.engine.node.Node;
import io.quorate.server.config.ConfigLoader;

import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

import java.io.File;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;

/** Fails a member in a child JVM while the application holds the whole heap. */
@Tag("nightly")
class HeapExhaustionIT {
    private static volatile Object[] ballast;

    @Test
    void failureIsReportedAndDirectoryIsReleasedOnceHeapHasRoom(@TempDir Path directory)
            throws Exception {
        String classPath =
                System.getProperty("java.class.path")
                        + File.pathSeparator
                        + System.getProperty("jdk.module.path", "")
                        + File.pathSeparator
                        + "target/test-classes";
        Path log = directory.resolve("log");
        Process child =
                new ProcessBuilder(
                                System.getProperty("java.home") + "/bin/java",
                                "-Xmx80m",
                                "-XX:+UseSerialGC",
                                "-cp",
                                classPath,
                                getClass().getName(),
                                "--data-dir=" + directory.resolve("data"),
                                "--listen-client-urls=none",
                                "--listen-peer-urls=http://127.0.0.1:0")
                        .redirectErrorStream(true)
                        .redirectOutput(log.toFile())
                        .start();
        try {
            assertTrue(child.waitFor(2, TimeUnit.MINUTES), Files.readString(log));
            assertEquals(0, child.exitValue(), Files.readString(log));
        } finally {
            child.destroyForcibly();
        }
    }

    static void main(String[] flags) {
        var started = new CompletableFuture<Node>();
        var server =
                new QuorateServer(
                        ConfigLoader.loadEmbedded(List.of(flags)), started::complete, List.of());
        try (Client client = server.client()) {
            client.kv().put("key", "value");
        }
        Node node = started.join();
        var error = new OutOfMemoryError("thrown by the test");
        // Later rounds take the memory that the failing member releases.
        for (int round = 0; round < 10; round++) {
            fillHeap();
            try {
                node.fail(error);
            } catch (Error expected) {
                // Stopping the node needs memory too.
            }
        }
        ballast = null;
        boolean failed = server.terminated().handle((_, failure) -> failure != null).join();
        try (Client client = QuorateServer.builder().flags(flags).start().client()) {
            System.exit(failed && client.kv().get("key").isPresent() ? 0 : 1);
        }
    }

    private static void fillHeap() {
        for (int length = 1 << 16; length > 0; ) {
            try {
                Object[] next = new Object[length];
                next[0] = ballast;
                ballast = next;
            } catch (OutOfMemoryError e) {
                length >>= 4;
            }
        }
    }
}
