package io.quorate.checks;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.quorate.api.text.JsonReader;

import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.HashSet;
import java.util.List;
import java.util.Set;

/** {@code quorate-pack} of the tarball. {@link VendorGuideTest} has one with a foreign plugin. */
@Tag("packaging")
class OwnDistributionTest {
    private static final String PACK = "quorate-*/bin/quorate-pack own.yml --formats tarball\n";

    @RegisterExtension final Members members = Members.perTest();
    private Path folder;

    @BeforeEach
    void unpack() throws IOException {
        folder = members.folder("own");
        Shipped.sh(folder, "tar -xzf \"$1\"", Shipped.file(Shipped.VERSION + ".tar.gz"));
    }

    @Test
    void thePlainCoreServesWithoutWhatItLeavesOut() throws IOException {
        Path home =
                make(
                        Files.readString(
                                Path.of(
                                        System.getProperty("quorate.base"),
                                        "distribution/tarball/core.yml")));
        String named = Shipped.sh(home, "ls lib licenses; cat licenses/README.md sbom.cdx.json");
        for (String gone :
                List.of("backends-xodus", "kotlin-stdlib", "transports-http2", "engine-v2")) {
            assertFalse(named.contains(gone), gone);
        }
        assertEquals(
                Set.copyOf(Shipped.sh(home, "sha256sum */*.jar | cut -c -64").lines().toList()),
                checksumsOfTheBill(home));
        assertEquals(
                "OK\n",
                Shipped.sh(
                        home,
                        "bin/etcdctl --dial-timeout=60s --command-timeout=60s --endpoints=$1 put a b",
                        start(home).endpoint()));
    }

    @Test
    void serverAndRestoreTakeTheDefaultStorage() throws IOException {
        Path home = make("{name: own, defaults: {storage-state: xodus}}");
        Member member = start(home);
        String script =
                """
                "$3" --dial-timeout=60s --endpoints=$1 snapshot save my.db
                bin/etcdutl snapshot restore my.db --data-dir restored
                grep xodus "$2/member/state/STAMP"
                grep xodus restored/member/state/STAMP
                """;
        Shipped.sh(home, script, member.endpoint(), member.dataDir(), Binaries.ownEtcdctl());
    }

    @ParameterizedTest
    @CsvSource(
            delimiter = '|',
            value = {
                "without: [backends/xodos] | did you mean \"backends/xodus\"?",
                "without: [engine/raft] | requires io.quorate.engine.raft",
                "without: [transports/tcp] | the default of --transport is \"tcp\"",
                "defaults: {storage-stat: xodus} | not defined: -storage-stat"
            })
    void whatWouldNotStartIsNotPacked(String line, String words) throws IOException {
        Files.write(folder.resolve("own.yml"), List.of("name: own", line));
        Exec.Outcome outcome = Shipped.attempt(folder, PACK);
        assertEquals(1, outcome.exit(), outcome::err);
        assertTrue(outcome.err().contains(words), outcome::err);
        assertEquals("", Shipped.sh(folder, "ls -A dist"));
    }

    private Path make(String recipe) throws IOException {
        Files.writeString(folder.resolve("own.yml"), recipe);
        Shipped.sh(
                folder, PACK + "mkdir made; tar -xzf dist/*.tar.gz -C made --strip-components=1");
        return folder.resolve("made");
    }

    private Member start(Path home) {
        Member member = members.create("own", home.resolve("bin/etcd")).with("QUORATE_AOT", "off");
        member.with("QUORATE_JAVA_OPTS", "-XX:TieredStopAtLevel=1").start();
        return member;
    }

    private static Set<Object> checksumsOfTheBill(Path home) throws IOException {
        Object bill = JsonReader.parse(Files.readString(home.resolve("sbom.cdx.json")));
        Set<Object> sums = new HashSet<>();
        for (Object component : (List<?>) Shipped.at(bill, "components")) {
            sums.add(Shipped.at(((List<?>) Shipped.at(component, "hashes")).getFirst(), "content"));
        }
        return sums;
    }
}
