package io.quorate.plugin.s3;

import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.quorate.spi.witness.WitnessStore;
import io.quorate.spi.witness.WitnessStoreProvider;
import io.quorate.spi.witness.tck.WitnessStoreContract;

import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

import java.io.IOException;
import java.net.URI;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Map;
import java.util.concurrent.atomic.AtomicInteger;

/** Runs the TCK against SeaweedFS. */
@Tag("ci")
class S3WitnessStoreIT extends WitnessStoreContract {
    private static final AtomicInteger LOCATIONS = new AtomicInteger();

    @TempDir static Path directory;
    private static SeaweedFs server;

    private final Map<String, String> settings = server.settings();

    S3WitnessStoreIT() {
        // The default may expire on a busy machine.
        settings.put("timeout", "90s");
    }

    @BeforeAll
    static void start() throws IOException {
        server = SeaweedFs.start(directory);
        server.createBucket("witness");
    }

    @AfterAll
    static void stop() throws IOException {
        if (server != null) server.close();
    }

    @Override
    protected WitnessStoreProvider provider() {
        return new S3WitnessStoreProvider();
    }

    @Override
    protected Map<String, String> settings() {
        return settings;
    }

    /** SeaweedFS delays the losers of a race by a second or more. */
    @Override
    protected int rounds() {
        return 3;
    }

    @Override
    protected URI newLocation() {
        return URI.create("s3://witness/" + LOCATIONS.incrementAndGet());
    }

    @Override
    protected URI failingLocation() throws IOException {
        Path file = Files.createTempFile(directory, "credentials", "");
        Files.writeString(file, SeaweedFs.credentials("wrong-secret"));
        settings.put("credentials-file", file.toString());
        return newLocation();
    }

    @Test
    void missingBucketIsNotAMissingRecord() throws Exception {
        try (WitnessStore store = open(URI.create("s3://missing/prefix"))) {
            String message = assertThrows(IOException.class, () -> store.read("a")).getMessage();
            assertTrue(message.contains("create the bucket"), message);
        }
    }
}
