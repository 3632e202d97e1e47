package io.quorate.embedded.junit;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.grpc.StatusRuntimeException;
import io.quorate.api.client.Client;
import io.quorate.api.client.connection.ClientConfig;
import io.quorate.api.client.connection.ClientTlsConfig;
import io.quorate.embedded.EmbeddedOptions;
import io.quorate.embedded.EmbeddedServer;
import io.quorate.spi.admission.AdmissionController;
import io.quorate.spi.admission.AdmissionProvider;
import io.quorate.spi.admission.Verdict;
import io.quorate.spi.plugin.Settings;

import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.api.io.TempDir;

import java.nio.file.Path;
import java.time.Duration;
import java.util.List;

@Tag("ci")
class EmbeddedOptionsIT {
    @RegisterExtension
    static final EmbeddedExtension EXTENSION =
            new EmbeddedExtension(
                    EmbeddedOptions.DEFAULT
                            .withPlugin(ReadOnly.class)
                            .with("admission-plugin", "read-only"));

    /** A plugin among the test classes. */
    public static final class ReadOnly implements AdmissionProvider {
        @Override
        public String name() {
            return "read-only";
        }

        @Override
        public String description() {
            return "Rejects all writes";
        }

        @Override
        public int spiMajor() {
            return SPI_MAJOR;
        }

        @Override
        public AdmissionController open(Settings settings) {
            return _ -> Verdict.reject("no writes today");
        }
    }

    private static ClientConfig config(EmbeddedServer server) {
        return ClientConfig.builder()
                .endpoints(server.endpoint())
                .connectTimeout(Duration.ofMinutes(1))
                .callTimeout(Duration.ofMinutes(1))
                .build();
    }

    @Test
    void injectedServerRunsPlugin(EmbeddedServer server) {
        try (Client client = Client.connect(config(server))) {
            var e = assertThrows(StatusRuntimeException.class, () -> client.kv().put("a", "b"));
            assertTrue(e.getMessage().contains("no writes today"), e::toString);
        }
    }

    @Test
    void flagsSelectTlsAndBackend(@TempDir Path directory) {
        var options =
                EmbeddedOptions.DEFAULT
                        .with("auto-tls", true)
                        .with("storage-state", "xodus")
                        .with("max-txn-ops", 16)
                        .with("election-timeout", Duration.ofSeconds(20))
                        .with("cors", List.of("http://a:80", "http://b:80"));
        var tls = ClientTlsConfig.forCaFile(directory.resolve("fixtures/client/cert.pem"));
        try (var server = EmbeddedServer.onDisk(directory, options);
                Client client = Client.connect(config(server).toBuilder().tls(tls).build())) {
            assertTrue(server.endpoint().startsWith("https://"));
            assertEquals(2, client.kv().put("a", "b").getHeader().getRevision());
        }
    }

    @Test
    void durationIsCheckedAgainstTheUnitOfItsFlag() {
        var options = EmbeddedOptions.DEFAULT.with("auth-token-ttl", Duration.ofMillis(1500));
        var e =
                assertThrows(
                        IllegalArgumentException.class, () -> EmbeddedServer.inMemory(options));
        assertTrue(e.getMessage().contains("multiple of 1s"), e::toString);
    }

    @Test
    void unknownAndAssignedFlagsAreRejected() {
        var options = EmbeddedOptions.DEFAULT.with("max-txn-opps", 1);
        assertThrows(IllegalArgumentException.class, () -> EmbeddedServer.inMemory(options));
        assertThrows(IllegalArgumentException.class, () -> options.with("data-dir", "data"));
    }
}
