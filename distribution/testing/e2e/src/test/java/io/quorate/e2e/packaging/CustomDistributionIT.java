package io.quorate.e2e.packaging;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.quorate.api.common.EtcdRelease;
import io.quorate.api.common.JsonReader;
import io.quorate.e2e.framework.Binaries;
import io.quorate.e2e.framework.Exec;
import io.quorate.e2e.framework.Member;
import io.quorate.e2e.framework.Members;
import io.quorate.e2e.framework.ReleaseArtifacts;
import io.quorate.testing.Certificates;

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
import java.util.Map;
import java.util.Set;

/**
 * Builds custom distributions with the tarball's {@code quorate-pack}. {@link VendorGuideIT} covers
 * one with a third-party plugin.
 */
@Tag("nightly")
class CustomDistributionIT {
    private static final String PACK_COMMAND =
            "quorate-*/bin/quorate-pack own.yml --formats tarball\n";

    @RegisterExtension final Members members = Members.perTest();
    private Path directory;

    @BeforeEach
    void unpack() throws IOException {
        directory = members.newDirectory("own");
        ReleaseArtifacts.sh(
                directory,
                "tar -xzf \"$1\"",
                ReleaseArtifacts.findBySuffix(ReleaseArtifacts.VERSION + ".tar.gz"));
    }

    @Test
    void coreDistributionRunsWithoutExcludedModules() throws IOException {
        Path home =
                pack(
                        Files.readString(
                                Path.of(
                                        System.getProperty("quorate.base"),
                                        "distribution/packaging/tarball/core.yml")));
        ReleaseArtifacts.sh(home, "ls conf/monitoring/alerts.yml conf/monitoring/dashboard.json");
        String listing =
                ReleaseArtifacts.sh(
                        home, "ls -R lib licenses; cat licenses/README.md sbom.cdx.json");
        for (String excluded :
                List.of(
                        "backends-xodus",
                        "transports-http2",
                        "engine-v2",
                        "bcprov",
                        "grpc-proxy",
                        "maven-resolver",
                        "common-protos")) {
            assertFalse(listing.contains(excluded), excluded);
        }
        assertEquals(
                Set.copyOf(
                        ReleaseArtifacts.sh(home, "sha256sum */*.jar | cut -c -64")
                                .lines()
                                .toList()),
                sbomChecksums(home));
        assertEquals(
                "OK\n",
                ReleaseArtifacts.sh(
                        home,
                        "bin/etcdctl --dial-timeout=60s --command-timeout=60s --endpoints=$1 put a"
                                + " b",
                        startMember(home).endpoint()));
    }

    @Test
    void smallestDistributionRunsAndNamesAbsentModules() throws Exception {
        Path home =
                pack(
                        """
                        name: own
                        without: [backends/memory, backends/xodus, transports/http2, transports/rafthttp,
                          engine/auto-tls, engine/compression, engine/console, engine/jwt, engine/pkcs11,
                          engine/service-host, engine/tracing, engine/v2, distribution/etcdctl,
                          distribution/grpc-proxy, distribution/maven-resolver, distribution/packager, distribution/tcp-gateway]
                        """);
        String bytes = ReleaseArtifacts.sh(home, "cat $(find . -name '*.jar') | wc -c").strip();
        assertTrue(Long.parseLong(bytes) < 17_500_000, bytes);
        Member member = startMember(home);
        assertFalse(member.log().contains("WARNING"), member::log);
        var ca = new Certificates(home);
        Map.of(
                        "--key-file=pkcs11:token=a --cert-file=" + ca.ca(),
                        "engine/pkcs11",
                        "gateway start",
                        "distribution/tcp-gateway",
                        "grpc-proxy start",
                        "distribution/grpc-proxy",
                        "plugins install a:b:1",
                        "distribution/maven-resolver",
                        "--peer-auto-tls",
                        "engine/auto-tls",
                        "--auth-token=jwt,sign-method=HS256",
                        "engine/jwt")
                .forEach((arguments, module) -> {
                    Exec.Result result = ReleaseArtifacts.trySh(home, "bin/etcd " + arguments);
                    assertEquals(1, result.exitCode(), result::stderr);
                    assertTrue(
                            result.stderr().contains("needs the module " + module), result::stderr);
                });
    }

    @Test
    void dockerfileServerAndRestoreFollowTheRecipe() throws IOException {
        Path home =
                pack(
                        "{name: own, version: 2, product: 'The \"$ Store', defaults: {storage-state: xodus}}");
        List<String> dockerfile = Files.readAllLines(home.resolve("Dockerfile"));
        for (String line :
                List.of(
                        "#   docker build -t own:" + EtcdRelease.VERSION + "-own.2 .",
                        "ARG INSTALLATION=/opt/own",
                        "LABEL org.opencontainers.image.title=\"The \\\"\\$ Store\"")) {
            assertTrue(dockerfile.contains(line), line);
        }
        Member member = startMember(home);
        String script =
                """
                "$3" --dial-timeout=60s --endpoints=$1 snapshot save my.db
                bin/etcdutl snapshot restore my.db --data-dir restored
                grep xodus "$2/member/state/STAMP"
                grep xodus restored/member/state/STAMP
                """;
        ReleaseArtifacts.sh(
                home, script, member.endpoint(), member.dataDir(), Binaries.quorateEtcdctl());
    }

    @ParameterizedTest
    @CsvSource(
            delimiter = '|',
            value = {
                "without: [backends/xodos] | did you mean \"backends/xodus\"?",
                "without: [engine/raft] | requires io.quorate.engine.raft",
                "without: [transports/tcp] | the default of --transport is \"tcp\"",
                "defaults: {admission-plugin: file} | the default of --admission-plugin is \"file\"",
                "defaults: {storage-setting: [xodos.a=1]} | names the plugin \"xodos\"",
                "defaults: {storage-stat: xodus} | not defined: -storage-stat"
            })
    void recipeThatCouldNotStartIsRejected(String line, String expected) throws IOException {
        Files.write(directory.resolve("own.yml"), List.of("name: own", line));
        Exec.Result result = ReleaseArtifacts.trySh(directory, PACK_COMMAND);
        assertEquals(1, result.exitCode(), result::stderr);
        assertTrue(result.stderr().contains(expected), result::stderr);
        assertEquals("", ReleaseArtifacts.sh(directory, "ls -A dist"));
    }

    private Path pack(String recipe) throws IOException {
        Files.writeString(directory.resolve("own.yml"), recipe);
        ReleaseArtifacts.sh(
                directory,
                PACK_COMMAND
                        + "mkdir unpacked; tar -xzf dist/*.tar.gz -C unpacked"
                        + " --strip-components=1");
        return directory.resolve("unpacked");
    }

    private Member startMember(Path home) {
        Member member =
                members.create("own", home.resolve("bin/etcd")).withEnv("QUORATE_AOT", "off");
        member.start();
        return member;
    }

    private static Set<Object> sbomChecksums(Path home) throws IOException {
        Object sbom = JsonReader.parse(Files.readString(home.resolve("sbom.cdx.json")));
        Set<Object> checksums = new HashSet<>();
        for (Object component : (List<?>) ReleaseArtifacts.valueAt(sbom, "components")) {
            checksums.add(
                    ReleaseArtifacts.valueAt(
                            ((List<?>) ReleaseArtifacts.valueAt(component, "hashes")).getFirst(),
                            "content"));
        }
        return checksums;
    }
}
