package io.quorate.discovery.auto;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.quorate.spi.discovery.DesiredMembership;
import io.quorate.spi.discovery.DesiredMembership.Restore;
import io.quorate.spi.discovery.DiscoveryException;
import io.quorate.spi.discovery.DiscoveryProvider;
import io.quorate.spi.discovery.MembershipSource;
import io.quorate.spi.discovery.tck.MembershipSourceContract;
import io.quorate.spi.discovery.tck.TestDiscoveryEnv;

import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.function.Executable;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Instant;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalLong;

/** Tests the plugin with a peer URL pattern, and its settings. */
class PatternSourceTest extends MembershipSourceContract {
    private static final String PATTERN = "https://etcd-{ordinal}.example.com:2380";

    @TempDir Path directory;

    @Override
    protected DiscoveryProvider provider() {
        return new AutoDiscoveryProvider();
    }

    @Override
    protected Map<String, String> settings() {
        return Map.of("peer-url", PATTERN, "file", file().toString());
    }

    @Override
    protected void setDesiredSize(int size) throws IOException {
        Files.writeString(file(), "size=" + size + "\n");
    }

    @Override
    protected void makeUnavailable() throws IOException {
        Files.delete(file());
    }

    @ParameterizedTest
    @CsvSource({"etcd-0, 0", "v3-etcd-2, 2", "node04, 4", "7, 7", "etcd-12, 12"})
    void ordinalIsTheNumberAtTheEndOfTheName(String name, int ordinal) {
        assertEquals(
                "https://etcd-" + ordinal + ".example.com:2380",
                open(name, settings()).localPeerUrl());
    }

    @ParameterizedTest
    @ValueSource(strings = {"default", "etcd-1a", "etcd-99999999999", ""})
    void nameWithoutOrdinalIsRejected(String name) {
        assertFails(
                IllegalArgumentException.class,
                "does not end with its ordinal; set --name",
                () -> open(name, settings()));
    }

    @Test
    void surplusOrdinalsFollowTheDesiredOnes() {
        DesiredMembership desired =
                open("a-0", Map.of("peer-url", "http://h:238{ordinal}", "size", "2")).desired();

        assertEquals(List.of("http://h:2380", "http://h:2381"), desired.desiredUrls());
        assertEquals("http://h:2388", desired.peerUrls().getLast());
        assertEquals(Optional.empty(), desired.restore());
    }

    @ParameterizedTest
    @ValueSource(
            strings = {
                "",
                "etcd-{ordinal}:2380",
                "http://etcd-{ordinal}",
                "http://etcd-{index}:2380",
                "unix://etcd-{ordinal}:2380",
                "http://:238{ordinal}",
                "http://:2380"
            })
    void invalidPeerUrlIsRejected(String url) {
        assertFails(
                IllegalArgumentException.class,
                "is invalid; set --discovery-setting auto.peer-url",
                () -> open("a-0", Map.of("peer-url", url, "size", "3")));
    }

    @Test
    void sizeAndRestoreAreSetInExactlyOnePlace() {
        assertFails(
                IllegalArgumentException.class,
                "set either",
                () -> open("a-0", Map.of("peer-url", PATTERN)));
        assertFails(
                IllegalArgumentException.class,
                "set either",
                () -> open("a-0", Map.of("peer-url", PATTERN, "size", "3", "file", "f")));
        assertFails(
                IllegalArgumentException.class,
                "set both in the same place",
                () -> open("a-0", Map.of("peer-url", PATTERN, "restore-id", "1", "file", "f")));
    }

    @Test
    void replicasNeedAPatternOfTheirOwn() {
        var replicas = new HashMap<>(Map.of("peer-url", PATTERN, "size", "3", "replicas", "2"));
        assertFails(
                DiscoveryException.class,
                "replicas=2 needs their peer URLs",
                () -> open("a-0", replicas).desired());
        assertFails(
                IllegalArgumentException.class,
                "--replica needs a peer URL",
                () -> open("a-0", replicas).localReplicaUrl());
        replicas.put("replica-peer-url", "http://r:2380");
        assertFails(IllegalArgumentException.class, "is invalid", () -> open("a-0", replicas));
        replicas.put("replica-peer-url", PATTERN);
        assertFails(
                DiscoveryException.class,
                "the same peer URL",
                () -> open("a-0", replicas).desired());

        replicas.put("replica-peer-url", "http://r{ordinal}:2380");
        MembershipSource source = open("replica-1", replicas);
        assertEquals(
                List.of("http://r0:2380", "http://r1:2380"), source.desired().desiredReplicaUrls());
        assertEquals("http://r1:2380", source.localReplicaUrl());
    }

    @Test
    void restoreIsReadWhenTheFileChanges() throws IOException {
        MembershipSource source = open("a-0", settings());
        Files.writeString(
                file(), "\ufeff# comment\r\nsize = 3 \r\nsize=3\nrestore-id=0\nrestore-time=\n");
        assertEquals(Optional.empty(), source.desired().restore());

        Files.writeString(file(), "size=3\nrestore-id=1\nrestore-revision=42\nrestore-history=ab");
        assertEquals(
                Optional.of(
                        new Restore(1, Optional.of("ab"), OptionalLong.of(42), Optional.empty())),
                source.desired().restore());

        Files.writeString(file(), "size=3\nrestore-id=2\nrestore-time=1970-01-01T01:00:00+01:00");
        assertEquals(
                Optional.of(
                        new Restore(
                                2,
                                Optional.empty(),
                                OptionalLong.empty(),
                                Optional.of(Instant.EPOCH))),
                source.desired().restore());
    }

    /** Semicolons stand for line breaks. */
    @ParameterizedTest
    @CsvSource(
            delimiter = '|',
            value = {
                "'' | add a line such as \"size=3\"",
                "size=3;size=1 | size is set twice",
                "size=3;restore-id=2;restore-id : 1 | restore-id is set twice",
                "size=0 | it must be a whole number from 1 to 9",
                "size=10 | it must be a whole number from 1 to 9",
                "size=three | it must be a whole number from 1 to 9",
                "sise=3 | did you mean \"size\"?",
                "size=\\u12 | Malformed",
                "restore-id=1 | restore-id is set without size",
                "size=3;restore-id=-1 | setting restore-id is \"-1\"",
                "size=3;restore-revision=5 | a restore needs a positive restore-id",
                "size=3;restore-history=ab | a restore needs a positive restore-id",
                "size=3;restore-id=1;restore-revison=5 | did you mean \"restore-revision\"?",
                "size=3;restore-id=1;restore-time=2026-12-01T08:30:00 | is not a time such as",
                "size=3;restore-id=1;restore-time=2026-02-30T08:30:00Z | is not a time such as",
                "size=3;restore-id=1;restore-time=+999999999-01-01T00:00:00Z | is not a time such as",
                "size=3;restore-id=1;restore-time= | restore-time is empty",
                "size=3;restore-id=1;restore-history= | restore-history is empty",
                "size=3;restore-id=1;restore-time=noon | is not a time such as",
                "size=3;restore-id=1;restore-revision=5;restore-time=2026-01-01T00:00:00Z | not both"
            })
    void invalidFileIsReportedWithItsPath(String lines, String error) throws IOException {
        Files.writeString(file(), lines.replace(';', '\n'));
        MembershipSource source = open("a-0", settings());

        assertFails(DiscoveryException.class, file() + " is invalid: ", source::desired);
        assertFails(DiscoveryException.class, error, source::desired);
    }

    @Test
    void missingFileIsReportedWithItsPath() {
        assertFails(
                DiscoveryException.class,
                "cannot read " + file(),
                open("a-0", settings())::desired);
    }

    @Test
    void oversizedFileIsNotTruncated() throws IOException {
        Files.writeString(
                file(), "size=3\nrestore-id=1\n" + "#".repeat(64 << 10) + "\nrestore-revision=5");

        assertFails(
                DiscoveryException.class,
                "larger than 65536 bytes",
                open("a-0", settings())::desired);
    }

    @Test
    void bootstrapWithoutAutomaticMembershipIsRefused() {
        assertFails(
                DiscoveryException.class,
                "use bin/etcd",
                () -> provider().discover(member(0, settings())));
    }

    private Path file() {
        return directory.resolve("desired.properties");
    }

    private MembershipSource open(String name, Map<String, String> settings) {
        var env = TestDiscoveryEnv.of(name, List.of("http://localhost:2380"), provider(), settings);
        return provider().openMembershipSource(env).orElseThrow();
    }

    private static void assertFails(
            Class<? extends Exception> type, String error, Executable call) {
        String message = assertThrows(type, call).getMessage();
        assertTrue(message.contains(error), message);
    }
}
