package io.quorate.etcd;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.quorate.cli.flag.UsageException;
import io.quorate.engine.node.maintenance.CorruptCheck;
import io.quorate.engine.server.config.ServerConfig;
import io.quorate.etcd.logging.FormattedLog;
import io.quorate.server.config.CommandLine;

import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

import java.io.IOException;
import java.io.OutputStream;
import java.io.PrintStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Optional;

/** Tests that the configuration of an etcd 3.5 or 3.6 member is accepted unchanged. */
class EarlierReleaseFlagsTest {
    private static final CorruptCheck INITIAL_AND_HOURLY =
            new CorruptCheck(true, Duration.ofHours(1), Duration.ZERO);

    private final FormattedLog log = new FormattedLog();

    /** Covers each flag and value that etcd 3.5.37 or 3.6.18 accepts and 3.7 rejects. */
    @ParameterizedTest
    @Tag("FX-09")
    @ValueSource(
            strings = {
                "--experimental-bootstrap-defrag-threshold-megabytes=5",
                "--experimental-compact-hash-check-enabled",
                "--experimental-compact-hash-check-time=5m",
                "--experimental-compaction-batch-limit=5",
                "--experimental-compaction-sleep-interval=5ms",
                "--experimental-corrupt-check-time=5m",
                "--experimental-distributed-tracing-address=collector:4317",
                "--experimental-distributed-tracing-instance-id=a",
                "--experimental-distributed-tracing-sampling-rate=5",
                "--experimental-distributed-tracing-service-name=a",
                "--experimental-downgrade-check-time=9s",
                "--experimental-enable-distributed-tracing",
                "--experimental-enable-lease-checkpoint",
                "--experimental-enable-lease-checkpoint-persist=false",
                "--experimental-enable-v2v3=",
                "--experimental-initial-corrupt-check",
                "--experimental-memory-mlock",
                "--experimental-peer-skip-client-san-verification",
                "--experimental-snapshot-catchup-entries=5",
                "--experimental-stop-grpc-service-on-defrag",
                "--experimental-txn-mode-write-with-shared-buffer=false",
                "--experimental-warning-apply-duration=5s",
                "--experimental-warning-unary-request-duration=5s",
                "--experimental-watch-progress-notify-interval=5s",
                "--discovery-fallback=proxy",
                "--log-outputs=systemd/journal",
                "--proxy=off",
                "--proxy-dial-timeout=5",
                "--proxy-failure-wait=5",
                "--proxy-read-timeout=5",
                "--proxy-refresh-interval=5",
                "--proxy-write-timeout=5",
                "--v2-deprecation=not-yet",
            })
    void flagIsAccepted(String flag) throws UsageException {
        assertTrue(configure(Map.of(), flag).isPresent(), log::text);
    }

    @Test
    @Tag("FX-09")
    @Tag("FX-10")
    void experimentalFlagsTakeEffectAndNameTheirReplacements() throws UsageException {
        assertEquals(
                INITIAL_AND_HOURLY,
                corruptCheck(
                        Map.of(),
                        "--experimental-initial-corrupt-check",
                        "--experimental-corrupt-check-time=1h"));
        assertTrue(log.containsLine("flag is deprecated", "use --corrupt-check-time"), log::text);
    }

    @Test
    void experimentalVariablesTakeEffect() throws UsageException {
        assertEquals(
                INITIAL_AND_HOURLY,
                corruptCheck(
                        Map.of(
                                "ETCD_EXPERIMENTAL_INITIAL_CORRUPT_CHECK",
                                "True",
                                "ETCD_EXPERIMENTAL_CORRUPT_CHECK_TIME",
                                "1h",
                                "ETCD_PROXY",
                                "off")));
    }

    @Test
    void experimentalKeysOfConfigurationFileTakeEffect(@TempDir Path directory)
            throws IOException, UsageException {
        Path file =
                Files.writeString(
                        directory.resolve("etcd.yml"),
                        """
                        proxy: 'off'
                        proxy-failure-wait: 5000
                        discovery-fallback: 'proxy'
                        experimental-initial-corrupt-check: true
                        experimental-corrupt-check-time: 3600000000000
                        """);
        assertEquals(INITIAL_AND_HOURLY, corruptCheck(Map.of(), "--config-file=" + file));
    }

    @Test
    void replacementsOverrideExperimentalFlags() throws UsageException {
        assertEquals(
                INITIAL_AND_HOURLY,
                corruptCheck(
                        Map.of(),
                        "--corrupt-check-time=1h",
                        "--feature-gates=InitialCorruptCheck=true",
                        "--experimental-corrupt-check-time=2h",
                        "--experimental-initial-corrupt-check=false"));
    }

    @ParameterizedTest
    @CsvSource({
        "--proxy=on, etcd gateway",
        "--proxy=readonly, etcd gateway",
        "--experimental-enable-v2v3=/v2, the v3 API"
    })
    void removedFeatureIsRejectedWithAlternative(String flag, String alternative)
            throws UsageException {
        assertFalse(configure(Map.of(), flag).isPresent());
        assertTrue(log.containsLine("supports only its default", alternative), log::text);
    }

    private CorruptCheck corruptCheck(Map<String, String> environment, String... flags)
            throws UsageException {
        return CorruptCheck.of(
                configure(environment, flags)
                        .orElseThrow(() -> new AssertionError(log.text()))
                        .settings());
    }

    private Optional<ServerConfig> configure(Map<String, String> environment, String... flags)
            throws UsageException {
        PrintStream discard = new PrintStream(OutputStream.nullOutputStream());
        return new Launcher(environment, Optional.empty(), log.log(), discard, discard)
                .configure(List.of(flags), CommandLine.parse(List.of(flags)));
    }
}
