package com.example.postgres;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertNull;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.quorate.spi.plugin.tck.PackagedPlugin;
import io.quorate.spi.witness.WitnessStore;
import io.quorate.spi.witness.WitnessStore.Versioned;
import io.quorate.spi.witness.WitnessStoreProvider;
import io.quorate.spi.witness.tck.WitnessStoreContract;

import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.function.Executable;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

import java.io.IOException;
import java.net.InetSocketAddress;
import java.net.URI;
import java.nio.channels.ServerSocketChannel;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.HashMap;
import java.util.Map;
import java.util.Optional;

/** Runs the TCK, and the faults that it does not cover, with the packaged plugin and a server. */
class PostgresWitnessTest extends WitnessStoreContract {
    @TempDir static Path directory;
    private static PostgresServer server;

    private final Map<String, String> settings = new HashMap<>(server.settings());

    @BeforeAll
    static void startServer() throws Exception {
        server = new PostgresServer(directory);
    }

    @AfterAll
    static void stopServer() throws Exception {
        if (server != null) server.crash();
    }

    @Override
    protected WitnessStoreProvider provider() {
        return PackagedPlugin.load(Path.of("target/plugin"), WitnessStoreProvider.class);
    }

    @Override
    protected URI newLocation() {
        return server.newLocation("postgres");
    }

    @Override
    protected URI failingLocation() {
        return server.newLocation("empty");
    }

    @Override
    protected Map<String, String> settings() {
        return settings;
    }

    @Test
    void acknowledgedWriteSurvivesServerCrash() throws Exception {
        URI url = newLocation();
        String version = null;
        try (WitnessStore store = open(url)) {
            for (int i = 1; i <= 10; i++) {
                version = store.compareAndSet("record", version, "value " + i).orElseThrow();
            }
            restart("");
        }
        try (WitnessStore store = open(url)) {
            assertEquals(Optional.of(new Versioned("value 10", version)), store.read("record"));
        }
    }

    @Test
    void storeReconnectsAfterOutage() throws Exception {
        try (WitnessStore store = openWithShortTimeout(newLocation())) {
            awaitAvailable(store);
            server.crash();
            try {
                awaitFailure("refused", () -> store.read("record"));
            } finally {
                server.start("");
            }
            awaitAvailable(store);
        }
    }

    @Test
    void storeConnectsOnFirstUseAndTimesOutIfServerIsSilent() throws Exception {
        try (var listener = ServerSocketChannel.open()) {
            listener.bind(new InetSocketAddress("127.0.0.1", 0)).configureBlocking(false);
            int port = listener.socket().getLocalPort();
            URI url = URI.create("postgresql://127.0.0.1:" + port + "/postgres/test");
            try (WitnessStore store = openWithShortTimeout(url)) {
                assertNull(listener.accept(), "open() has contacted the server");
                assertThrows(IOException.class, () -> store.read("record"));
            }
        }
    }

    @Test
    void writeTimesOutIfCommitHangs() throws Exception {
        restart("--synchronous_standby_names=absent");
        try (WitnessStore store = openWithShortTimeout(newLocation())) {
            awaitAvailable(store);
            assertThrows(IOException.class, () -> store.compareAndSet("record", null, "value"));
        } finally {
            restart("");
        }
    }

    @Test
    void standbyIsRefused() throws Exception {
        Path signal = Files.createFile(directory.resolve("data/standby.signal"));
        try {
            restart("");
            awaitReadFailure("is a standby", newLocation());
        } finally {
            Files.delete(signal);
            restart("");
        }
    }

    @Test
    void serverWithoutFsyncIsRefused() throws Exception {
        restart("--fsync=off");
        try {
            awaitReadFailure("set fsync=on", newLocation());
        } finally {
            restart("");
        }
    }

    @Test
    void plaintextIsUsedOnlyIfTlsIsTurnedOff() throws Exception {
        restart("--ssl=off");
        try {
            awaitReadFailure("does not support SSL", newLocation());
            settings.putAll(Map.of("tls", "false", "ca-file", ""));
            try (WitnessStore store = open(newLocation())) {
                awaitAvailable(store);
            }
        } finally {
            restart("");
        }
    }

    @Test
    void untrustedCertificateIsRefused() throws Exception {
        settings.remove("ca-file");
        awaitReadFailure("certification path", newLocation());
    }

    @Test
    void certificateOfAnotherHostIsRefused() throws Exception {
        URI url = URI.create(newLocation().toString().replace("127.0.0.1", "localhost"));
        awaitReadFailure("could not be verified", url);
    }

    @Test
    void wrongPasswordIsReportedButNotShown() throws Exception {
        Path file = Files.writeString(directory.resolve("wrong-password"), "s3cret");
        settings.put("password-file", file.toString());
        assertNoSecret(awaitReadFailure("check user, password-file", newLocation()));
    }

    @Test
    void missingTableIsReportedWithItsRemedy() throws Exception {
        awaitReadFailure("apply schema.sql", failingLocation());
    }

    @ParameterizedTest
    @CsvSource({
        "password-file,''",
        "password-file,s3cret",
        "password-file,/dev/null",
        "ca-file,schema.sql",
        "tls,false"
    })
    void invalidSettingIsRejected(String key, String value) {
        settings.put(key, value);
        Exception e = assertThrows(IllegalArgumentException.class, () -> open(newLocation()));
        assertTrue(e.getMessage().contains(key), e::toString);
        assertNoSecret(e);
    }

    @ParameterizedTest
    @ValueSource(strings = {"/db/c", "host/db", "a,b/db/c", "host:65536/db/c", "host/db%3Fx=y/c"})
    void invalidUrlIsRejected(String location) {
        URI url = URI.create("postgresql://" + location);
        Exception e = assertThrows(IllegalArgumentException.class, () -> open(url));
        assertTrue(e.getMessage().contains("/DATABASE/CLUSTER"), e::toString);
    }

    private static void restart(String options) throws Exception {
        server.crash();
        server.start(options);
    }

    private WitnessStore openWithShortTimeout(URI url) throws Exception {
        settings.put("timeout", "1s");
        return open(url);
    }

    private IOException awaitReadFailure(String text, URI url) throws Exception {
        try (WitnessStore store = openWithShortTimeout(url)) {
            return awaitFailure(text, () -> store.read("record"));
        }
    }

    /** Repeats a call that must always fail, because it can time out before the cause is known. */
    private static IOException awaitFailure(String text, Executable call) throws IOException {
        for (int attempt = 1; ; attempt++) {
            IOException e = assertThrows(IOException.class, call);
            if (e.getMessage().contains(text)) return e;
            if (attempt == 30) throw e;
        }
    }

    private static void awaitAvailable(WitnessStore store) throws IOException {
        for (int attempt = 1; ; attempt++) {
            try {
                assertEquals(Optional.empty(), store.read("absent"));
                return;
            } catch (IOException e) {
                if (attempt == 30) throw e;
            }
        }
    }

    private static void assertNoSecret(Throwable failure) {
        for (Throwable t = failure; t != null; t = t.getCause()) {
            assertFalse(t.toString().contains("s3cret"), t.toString());
        }
    }
}
