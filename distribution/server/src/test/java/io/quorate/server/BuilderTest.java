package io.quorate.server;

import static io.quorate.engine.settings.ClusteringSettings.AUTO_COMPACTION_RETENTION;
import static io.quorate.engine.settings.MemberSettings.ELECTION_TIMEOUT;
import static io.quorate.engine.settings.MemberSettings.HEARTBEAT_INTERVAL;
import static io.quorate.engine.settings.SecuritySettings.AUTH_TOKEN_TTL;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.quorate.engine.server.config.ServerConfig;
import io.quorate.engine.settings.AutoCompaction;
import io.quorate.engine.settings.Configuration;
import io.quorate.engine.settings.PluginOptions;
import io.quorate.engine.settings.Setting;
import io.quorate.engine.settings.SettingCatalog;

import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.function.Executable;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

import java.net.URI;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Optional;

/** Checks the configuration that results from each type of value. */
class BuilderTest {
    private final QuorateServer.Builder builder = QuorateServer.builder().set("data-dir", "data");

    @Test
    void durableMemberNeedsADataDirectory() {
        assertRejected("set data-dir", QuorateServer.builder()::loadConfig);
        assertRejected("set data-dir", builder.set("data-dir", "")::loadConfig);
    }

    @Test
    void durationIsConvertedToTheUnitOfItsFlag() {
        ServerConfig config =
                builder.set("heartbeat-interval", Duration.ofMillis(250))
                        .set("election-timeout", Duration.ofSeconds(3))
                        .set("auth-token-ttl", Duration.ofMinutes(10))
                        .set("auto-compaction-retention", Duration.ofMinutes(90))
                        .set("grpc-keepalive-timeout", Duration.ofNanos(1500))
                        .loadConfig();

        assertEquals(Duration.ofMillis(250), config.get(HEARTBEAT_INTERVAL));
        assertEquals(Duration.ofSeconds(3), config.get(ELECTION_TIMEOUT));
        assertEquals(Duration.ofMinutes(10), config.get(AUTH_TOKEN_TTL));
        assertEquals(
                new AutoCompaction.Bounded(new AutoCompaction.Periodic(Duration.ofMinutes(90))),
                config.get(AUTO_COMPACTION_RETENTION));
        assertEquals(Duration.ofNanos(1500), valueOf("grpc-keepalive-timeout"));
    }

    @Test
    void memberCompactsUnlessThatIsChanged() {
        var hour = new AutoCompaction.Periodic(Duration.ofHours(1));
        assertEquals(new AutoCompaction.Bounded(hour), valueOf("auto-compaction-retention"));
        builder.set("auto-compaction-mode", "periodic");
        assertEquals(hour, valueOf("auto-compaction-retention"));
        builder.set("auto-compaction-retention", 0);
        assertEquals(new AutoCompaction.Off(), valueOf("auto-compaction-retention"));
    }

    @Test
    void everyFlagWhoseValueIsADurationAcceptsOne() {
        Duration value = Duration.ofSeconds(7);
        List<Setting<?>> settings =
                SettingCatalog.ALL.stream()
                        .filter(setting -> Configuration.DEFAULT.get(setting) instanceof Duration)
                        .toList();
        assertTrue(settings.contains(ELECTION_TIMEOUT));
        for (Setting<?> setting : settings) {
            String text = FlagValues.format(setting.name(), value);
            assertEquals(
                    value, Configuration.DEFAULT.with(setting, text).get(setting), setting.name());
        }
    }

    @ParameterizedTest
    @CsvSource({
        "auth-token-ttl, PT1.5S, --auth-token-ttl takes a multiple of 1s; round 1.5s",
        "election-timeout, PT1.0001S, takes a multiple of 1ms",
        "snapshot-count, PT1S, does not take a Duration; set a value of its type: non-negative",
        "self-signed-cert-validity, P365D, does not take a Duration",
        "name, PT1S, does not take a Duration",
        "backup-retention, P110000D, at most 292 years",
        "backup-retention, -P110000D, at most 292 years"
    })
    void durationThatTheFlagCannotExpressIsRejected(String flag, Duration value, String message) {
        assertRejected(message, () -> builder.set(flag, value));
    }

    @Test
    void numberBooleanAndPathKeepTheirValues() {
        Path file = Path.of("a directory", "password");
        builder.set("snapshot-count", 5).set("pre-vote", false).set("peer-crl-file", file);

        assertEquals(5L, valueOf("snapshot-count"));
        assertEquals(false, valueOf("pre-vote"));
        assertEquals(Optional.of(file), valueOf("peer-crl-file"));
    }

    @Test
    void pathOfAnotherFileSystemIsRejected() {
        Path path = Path.of(URI.create("jrt:/java.base"));
        assertRejected("default file system", () -> builder.set("data-dir", path));
    }

    @Test
    void listIsJoinedWithCommas() {
        builder.set("peer-cert-allowed-cn", List.of("a", "b"));
        assertEquals(List.of("a", "b"), valueOf("peer-cert-allowed-cn"));
    }

    @Test
    void elementWithACommaIsRejected() {
        assertRejected("comma", () -> builder.set("peer-cert-allowed-cn", List.of("Acme, Inc.")));
    }

    @Test
    void listOfPluginSettingsRepeatsTheFlag() {
        builder.set("storage-setting", List.of("xodus.a=1,2", "xodus.b=3"));
        assertEquals(
                Map.of("xodus", Map.of("a", "1,2", "b", "3")),
                ((PluginOptions) valueOf("storage-setting")).byPlugin());
    }

    @Test
    void emptyListOfClientUrlsOpensNoPort() {
        builder.set("listen-client-urls", List.of());
        assertEquals(List.of(), builder.loadConfig().allClientListenUrls());
    }

    @Test
    void unknownFlagGetsASuggestionWhateverItsValue() {
        builder.set("election-timeuot", Duration.ofSeconds(1)).set("corz", List.of("*"));
        assertRejected("did you mean --election-timeout", builder::loadConfig);
    }

    private Object valueOf(String flag) {
        return builder.loadConfig().get(SettingCatalog.get(flag));
    }

    private static void assertRejected(String text, Executable call) {
        String message = assertThrows(IllegalArgumentException.class, call).getMessage();
        assertTrue(message.contains(text), message);
    }
}
