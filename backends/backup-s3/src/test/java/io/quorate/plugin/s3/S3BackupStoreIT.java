package io.quorate.plugin.s3;

import static org.junit.jupiter.api.Assertions.assertArrayEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.quorate.spi.backup.BackupStore;
import io.quorate.spi.backup.BackupStoreProvider;
import io.quorate.spi.backup.tck.BackupStoreContract;

import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.function.Executable;
import org.junit.jupiter.api.io.TempDir;

import java.io.IOException;
import java.net.URI;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Map;
import java.util.concurrent.atomic.AtomicInteger;

/** Runs the TCK against SeaweedFS, over HTTPS. */
@Tag("ci")
class S3BackupStoreIT extends BackupStoreContract {
    private static final byte[] CONTENT = {1, 2, 3};
    private static final AtomicInteger LOCATIONS = new AtomicInteger();

    @TempDir static Path directory;
    private static SeaweedFs server;

    private final Map<String, String> settings = server.httpsSettings();

    @BeforeAll
    static void start() throws IOException {
        server = SeaweedFs.start(directory);
        server.createBucket("backups");
    }

    @AfterAll
    static void stop() throws IOException {
        if (server != null) server.close();
    }

    @Override
    protected BackupStoreProvider provider() {
        return new S3BackupStoreProvider();
    }

    @Override
    protected Map<String, String> settings() {
        return settings;
    }

    @Override
    protected URI newLocation() {
        return URI.create("s3://backups/a%20b+c/" + LOCATIONS.incrementAndGet());
    }

    @Override
    protected URI failingLocation() throws IOException {
        Path file = Files.createTempFile(directory, "credentials", "");
        Files.writeString(file, SeaweedFs.credentials("wrong-secret"));
        settings.put("credentials-file", file.toString());
        return newLocation();
    }

    private static String failure(Executable call) {
        return assertThrows(IOException.class, call).getMessage();
    }

    @Test
    void worksOverPlainHttpAtRootOfBucket() throws Exception {
        settings.putAll(server.settings());
        try (BackupStore store = open(URI.create("s3://backups"))) {
            store.put("top/object", CONTENT);
            assertArrayEquals(CONTENT, store.get("top/object").orElseThrow());
            assertTrue(store.list("").directories().contains("top"));
        }
    }

    @Test
    void missingBucketIsNotAnEmptyStore() throws Exception {
        try (BackupStore store = open(URI.create("s3://missing/prefix"))) {
            assertTrue(failure(() -> store.list("")).contains("create the bucket"));
        }
    }

    @Test
    void rejectedCredentialsAreExplainedWithoutTheSecret() throws Exception {
        try (BackupStore store = open(failingLocation())) {
            String message = failure(() -> store.get("object"));
            assertTrue(message.contains("check the credentials"), message);
            assertFalse(message.contains("wrong-secret"), message);
        }
    }

    @Test
    void untrustedCertificateIsRejected() throws Exception {
        settings.remove("ca-file");
        try (BackupStore store = open(newLocation())) {
            String message = failure(() -> store.get("object"));
            assertTrue(message.contains("s3.ca-file"), message);
        }
    }

    @Test
    void certificateForAnotherHostIsRejected() throws Exception {
        settings.put("endpoint", settings.get("endpoint").replace("localhost", "127.0.0.1"));
        try (BackupStore store = open(newLocation())) {
            String message = failure(() -> store.get("object"));
            assertTrue(message.contains("subject alternative names"), message);
        }
    }

    /**
     * The object exceeds the socket buffers, so the call blocks in a write, which has no timeout.
     */
    @Test
    void uploadToStalledServerTimesOutAndStoreRecovers() throws Exception {
        settings.put("timeout", "3s");
        try (BackupStore store = open(newLocation())) {
            putEventually(store);
            server.pause();
            try {
                String message = failure(() -> store.put("large", new byte[16 << 20]));
                assertTrue(message.contains("timeout"), message);
                assertFalse(Thread.interrupted(), "the timeout left the thread interrupted");
            } finally {
                server.resume();
            }
            putEventually(store);
        }
    }

    /** Retries, because the short timeout may also expire on a busy machine. */
    private static void putEventually(BackupStore store) throws IOException {
        for (int attempt = 1; ; attempt++) {
            try {
                store.put("object", CONTENT);
                return;
            } catch (IOException e) {
                if (attempt == 20) throw e;
            }
        }
    }
}
