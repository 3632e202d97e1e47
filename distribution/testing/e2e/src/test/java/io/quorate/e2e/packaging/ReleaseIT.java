package io.quorate.e2e.packaging;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.quorate.e2e.framework.Binaries;
import io.quorate.e2e.framework.Member;
import io.quorate.e2e.framework.Members;
import io.quorate.e2e.framework.ReleaseArtifacts;

import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.regex.Matcher;

/**
 * Uses the output of {@code .ci/release} as a user without the sources would: verifies it, installs
 * the tarball, swaps the backend, installs the plugins and assembles a build from modules. {@link
 * VendorGuideIT} ships a vendor's distribution from it.
 */
@Tag("nightly")
class ReleaseIT {
    private static final List<String> PLUGINS =
            List.of(
                    "conscrypt",
                    "encryption",
                    "fips",
                    "hazelcast",
                    "ldap",
                    "oidc",
                    "registry",
                    "s3",
                    "schema");

    @RegisterExtension final Members members = Members.perTest();

    private final Release release = Release.staged();
    private Path directory;

    @BeforeEach
    void createDirectory() throws IOException {
        directory = members.newDirectory("user");
    }

    @Test
    void everyFileIsSignedAndVerifiesAsTheGuideSays() throws IOException {
        String guide = release.guide("operations/releases.md");
        Matcher commands =
                VendorGuideIT.SHELL_BLOCK.matcher(guide.substring(guide.indexOf("## Verify")));
        assertTrue(commands.find());
        // The path of the agent's socket must be short.
        String script =
                """
                export GNUPGHOME=$(mktemp -d)
                trap 'gpgconf --kill all; rm -rf "$GNUPGHOME"' EXIT
                %s
                find . -type f ! -name 'SHA256SUMS*' | cut -c 3- | LC_ALL=C sort >"$1/files"
                cut -c 67- SHA256SUMS | diff - "$1/files"
                for file in $(find maven -name '*.jar' -o -name '*.pom'); do gpg --verify "$file.asc" "$file"; done
                for file in *-with-runtime.tar.gz etcd-v*.tar.gz *.deb *.rpm *.zip; do [ -s "$file.cdx.json" ]; done
                """;
        ReleaseArtifacts.sh(release.directory(), script.formatted(commands.group(1)), directory);
    }

    @Test
    void tarballRunsOnItsOwnRuntimeAndSwapsTheBackend() throws IOException {
        Path home = unpack(release.file("quorate-VERSION-linux-amd64-with-runtime.tar.gz"));
        assertFalse(ReleaseArtifacts.sh(home, "bin/etcd --version").contains("Git SHA: unknown"));
        Member member = create(home).withEnv("JAVA_HOME", "");
        member.start();
        assertEquals(
                home.resolve("runtime/bin/java").toRealPath(),
                Path.of("/proc/" + member.pid() + "/exe").toRealPath());
        assertEquals("OK\n", etcdctl(home, member, "put greeting hello"));
        member.stop();

        member.addFlags("--storage-log=xodus", "--storage-state=xodus");
        member.start();
        assertEquals("greeting\nhello\n", etcdctl(home, member, "get greeting"));
        ReleaseArtifacts.sh(member.dataDir(), "grep -x plugin=xodus member/state/STAMP");
    }

    @Test
    void arm64TarballServesAndRecoversUnderEmulation() throws IOException {
        Path home = unpack(release.file("quorate-VERSION-linux-arm64-with-runtime.tar.gz"));
        String script =
                """
                mv runtime/bin/java runtime/bin/java.arm64
                printf '#!/bin/sh\\nexec "%s/qemu-aarch64" -L "%s" "$0.arm64" "$@"\\n' "$1" "$1" >runtime/bin/java
                chmod +x runtime/bin/java
                """;
        ReleaseArtifacts.sh(home, script, Binaries.arm64Root());
        // Under emulation, each start takes about 90 seconds of CPU time, which is too long for sh.
        var version =
                new ProcessBuilder(
                        "env", "JAVA_HOME=", "timeout", "10m", home + "/bin/etcd", "--version");
        String output = version.redirectErrorStream(true).start().inputReader().readAllAsString();
        assertTrue(output.contains("Go OS/Arch: linux/arm64\n"), output);
        Member member =
                create(home).withEnv("JAVA_HOME", "").withStartTimeout(Duration.ofMinutes(10));
        member.start();
        assertEquals("OK\n", etcdctl(home, member, "put greeting hello"));
        member.kill();
        member.start();
        assertEquals("greeting\nhello\n", etcdctl(home, member, "get greeting"));
    }

    @Test
    void pluginsInstallWithTheirLicensesAndRunOnTheBundledRuntime() throws IOException {
        Path home = unpack(release.file("quorate-VERSION-linux-amd64-with-runtime.tar.gz"));
        assertEquals(
                PLUGINS.size(),
                ReleaseArtifacts.sh(release.directory(), "ls *.zip").lines().count());
        for (String plugin : PLUGINS) {
            Path zip = release.file("quorate-plugin-" + plugin + "-VERSION.zip");
            String output =
                    ReleaseArtifacts.sh(home, "JAVA_HOME= bin/etcd plugins install \"$1\"", zip);
            assertTrue(output.startsWith("installed " + plugin + " " + release.version()), output);
            ReleaseArtifacts.sh(directory, "unzip -q \"$1\" -d \"$2\"", zip, plugin);
            ReleaseArtifacts.assertLicensesAreComplete(directory.resolve(plugin));
            Path sbom = directory.resolve(plugin).resolve("sbom.cdx.json");
            ShadedLibraries.assertListed(sbom, directory.resolve(plugin));
            assertEquals(-1, Files.mismatch(sbom, Path.of(zip + ".cdx.json")));
        }
        ReleaseArtifacts.sh(directory, "umask 077; head -c 32 /dev/urandom | base64 >keys");
        Member member = create(home).withEnv("JAVA_HOME", "");
        member.addFlags(
                "--storage-decorator=encryption",
                "--storage-setting=encryption.key-file=" + directory.resolve("keys"));
        member.start();
        assertEquals("OK\n", etcdctl(home, member, "put greeting confidential"));
        assertEquals("greeting\nconfidential\n", etcdctl(home, member, "get greeting"));
        member.stop();
        assertEquals(
                1, ReleaseArtifacts.trySh(member.dataDir(), "grep -r confidential .").exitCode());
    }

    @Test
    void customBuildIsAssembledFromModules() throws IOException {
        String script =
                """
                tar -xzf "$1"
                tar -xzf "$2" --strip-components=1
                quorate-*/bin/quorate-pack core.yml --formats tarball
                """;
        ReleaseArtifacts.sh(
                directory,
                script,
                release.file("quorate-VERSION.tar.gz"),
                release.file("quorate-VERSION-examples.tar.gz"));
        Path home = unpack(directory.resolve("dist/quorate-core-" + release.version() + ".tar.gz"));
        assertFalse(ReleaseArtifacts.sh(home, "bin/etcd plugins").contains("xodus"));
        Member member = create(home);
        member.start();
        assertEquals("OK\n", etcdctl(home, member, "put greeting hello"));
    }

    @Test
    void mavenRepositoryIsSelfContainedAndHasSourcesJavadocAndLicenses() throws IOException {
        String script =
                """
                for artifact in $(cat */*/*.pom | sed -n 's,.*<artifactId>\\(quorate.*\\)</artifactId>,\\1,p' | sort -u); do
                  [ -d "$artifact" ] || grep -l "$artifact<" */*/*.pom
                done | sort -u | cut -d / -f 1
                for pom in */*/*.pom; do
                  case $pom in *-bom-*) continue ;; esac
                  for suffix in '' -sources -javadoc; do [ -s "${pom%.pom}$suffix.jar" ]; done
                done
                grep -rl -e SNAPSHOT -e '<parent>' --include='*.pom' . || true
                unzip -q quorate-distribution-embedded/$2/*-$2.jar 'META-INF/*' -d "$1"
                """;
        assertEquals(
                "",
                ReleaseArtifacts.sh(
                        release.file("maven/io/quorate"), script, directory, release.version()));
        ReleaseArtifacts.assertLicensesAreComplete(directory.resolve("META-INF"));
        ShadedLibraries.assertListed(directory.resolve("META-INF/sbom.cdx.json"), directory);
    }

    @Test
    void chartAndManifestNameTheImageOfTheRelease() {
        String script =
                """
                "$1" template etcd "$2" | grep ' image: '
                tar -xzOf "$3" --wildcards '*/manifest.yaml' | grep ' image: '
                """;
        String line = "image: \"quorate:" + ReleaseArtifacts.imageTag(release.version()) + "\"";
        assertEquals(
                List.of(line, line),
                ReleaseArtifacts.sh(
                                directory,
                                script,
                                Binaries.helm(),
                                release.file("quorate-VERSION-chart.tgz"),
                                release.file("quorate-VERSION-examples.tar.gz"))
                        .lines()
                        .map(String::strip)
                        .toList());
    }

    private Path unpack(Path tarball) throws IOException {
        Path home = members.newDirectory("installation");
        ReleaseArtifacts.sh(home, "tar -xzf \"$1\" --strip-components=1", tarball);
        return home;
    }

    private Member create(Path home) {
        return members.create("member", home.resolve("bin/etcd"));
    }

    private static String etcdctl(Path home, Member member, String arguments) {
        return ReleaseArtifacts.sh(
                home,
                "bin/etcdctl --dial-timeout=60s --command-timeout=60s --endpoints=$1 " + arguments,
                member.endpoint());
    }
}
