package io.quorate.e2e.packaging;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import io.quorate.e2e.framework.Binaries;
import io.quorate.e2e.framework.Exec;
import io.quorate.e2e.framework.Member;
import io.quorate.e2e.framework.Members;
import io.quorate.e2e.framework.ReleaseArtifacts;
import io.quorate.testing.Certificates;

import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.api.io.TempDir;

import java.io.IOException;
import java.net.Socket;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.concurrent.CompletableFuture;

/** What installation and start scripts that were written for etcd rely on. */
@Tag("nightly")
final class DeploymentScriptsIT {
    @RegisterExtension final Members members = Members.perTest();

    /** Not under the build directory, which another user may be unable to enter. */
    @TempDir Path directory;

    private static Path binariesTarball;

    @BeforeAll
    static void packBinaries(@TempDir Path output) {
        String script =
                """
                "$1/bin/quorate-pack" "$1/../../quorate.yml" --formats binaries --into . >&2
                ls *.tar.gz
                """;
        binariesTarball =
                output.resolve(ReleaseArtifacts.sh(output, script, Binaries.home()).strip());
    }

    @Test
    @Tag("PK-02")
    @Tag("SD-62")
    @Tag("SD-90")
    void copiedProgramsWorkAfterTheUnpackedTarballIsDeleted() throws IOException {
        unpackTarball();
        String install =
                """
                (cd unpacked && cp etcd* ../bin/)
                rm -r unpacked
                bin/etcdctl version >first & bin/etcdutl version >second
                wait $!
                test "$(ls bin/.quorate | wc -l)" = 1
                """;
        ReleaseArtifacts.sh(directory, install);

        Member member = members.start("copied", directory.resolve("bin/etcd"));

        Path process = Path.of("/proc/" + member.pid());
        assertEquals("etcd\n", Files.readString(process.resolve("comm")));
        String commandLine = Files.readString(process.resolve("cmdline")).replace('\0', ' ');
        assertTrue(commandLine.startsWith(directory.resolve("bin/etcd") + " "), commandLine);
        assertTrue(commandLine.contains("etcd --data-dir "), commandLine);
        String use =
                """
                export ETCDCTL_ENDPOINTS=http://$1
                bin/etcdctl set /message Hello
                bin/etcdctl ls
                bin/etcdctl --dial-timeout=60s --command-timeout=60s put a b
                release=mine bin/etcdctl --dial-timeout=60s lock name printenv release
                """;
        assertEquals(
                "Hello\n/message\nOK\nmine\n",
                ReleaseArtifacts.sh(directory, use, member.endpoint()));
    }

    /** {@link JavaMonitoringIT} checks the same on a JDK. */
    @Test
    void bundledRuntimeSupportsJavaMonitoring() throws IOException {
        unpackTarball();
        ReleaseArtifacts.sh(directory, "cp unpacked/etcd* bin/");
        JavaMonitoringIT.monitor(members, directory.resolve("bin/etcd"), "");
    }

    @Test
    @Tag("PK-02")
    void anotherUserRunsACopyAndNeverAnInstallationThatOthersControl() throws IOException {
        assumeTrue(ReleaseArtifacts.sh(directory, "id -u").equals("0\n"), "requires root");
        unpackTarball();
        String script =
                """
                install -m 755 unpacked/etcdctl bin/
                chmod 755 . bin
                mkdir -m 1777 tmp
                export TMPDIR=$PWD/tmp
                # The JDK prints the installation that it is started for.
                mkdir -p jdk/bin
                echo 'JAVA_VERSION="25"' >jdk/release
                printf '#!/bin/sh\\nprintf "%%s\\\\n" "$@" | grep quorate.home\\n' >jdk/bin/java
                chmod -R a+rx jdk
                export JAVA_HOME=$PWD/jdk
                as_user='setpriv --reuid=65534 --regid=65534 --clear-groups'

                $as_user bin/etcdctl
                (umask 077 && bin/etcdctl)
                $as_user bin/etcdctl
                # In a shared directory, anyone could have created .quorate.
                cp -r bin/etcdctl bin/.quorate tmp/
                tmp/etcdctl
                # The owner of a temporary directory could replace root's installation.
                sed 's, /var/tmp /tmp , ,' bin/etcdctl >tmp/etcdctl
                HOME=$TMPDIR TMPDIR=$TMPDIR/quorate-65534 tmp/etcdctl
                """;

        assertEquals(
                List.of(
                        "tmp/quorate-65534",
                        "bin/.quorate",
                        "bin/.quorate",
                        "tmp/quorate-0",
                        "tmp/quorate-0"),
                ReleaseArtifacts.sh(directory, script)
                        .lines()
                        .map(line -> Path.of(line.substring("-Dquorate.home=".length())))
                        .map(home -> directory.relativize(home.getParent()).toString())
                        .toList());
    }

    /** Kubespray derives the directory from the version, and autobase from the archive's name. */
    @Test
    void archiveHasTheNameAndTheLayoutOfEtcds() {
        String script =
                """
                "$2" --version >version
                name=etcd-v$(sed -n 's/^etcd Version: //p' version)-$(sed -n 's,^Go OS/Arch: \\(.*\\)/,\\1-,p' version)
                { basename "$1"; tar -tzf "$1"; } | sed "s/^$name/NAME/"
                """;
        assertEquals(
                "NAME.tar.gz\nNAME/\nNAME/LICENSE\nNAME/etcd\nNAME/etcdctl\nNAME/etcdutl\n",
                ReleaseArtifacts.sh(directory, script, binariesTarball, Binaries.quorate()));
    }

    @Test
    void newReleaseKeepsTheOperatorsPluginsButNotThoseOfTheOldRelease() throws IOException {
        unpackTarball();
        String script =
                """
                cp unpacked/etcd bin/
                bin/etcd plugins install "$1"/../../../../plugins/oidc/target/plugin/oidc >&2
                mv bin/.quorate/* bin/.quorate/old
                mkdir bin/.quorate/old/plugins/bundled
                touch -r bin/.quorate/old/bin/start.sh bin/.quorate/old/plugins/bundled
                bin/etcd plugins verify >&2
                cd bin/.quorate/quorate-*/plugins
                ls -d */
                """;
        assertEquals("oidc/\n", ReleaseArtifacts.sh(directory, script, Binaries.home()));
    }

    private void unpackTarball() throws IOException {
        ReleaseArtifacts.sh(
                directory,
                "mkdir unpacked bin; tar -xzf \"$1\" -C unpacked --strip-components=1",
                binariesTarball);
    }

    @Test
    void tarballHasTheInstallationOnceAndItsCommandsAtTheTop() throws IOException {
        String script =
                """
                tar -xzf "$1" --strip-components=1
                ./etcdctl version >/dev/null
                find . -size +20M
                """;
        Path tarball = ReleaseArtifacts.findBySuffix(ReleaseArtifacts.VERSION + ".tar.gz");
        assertEquals("", ReleaseArtifacts.sh(directory, script, tarball));
    }

    @Test
    void scriptCopiedOutOfBinExplainsWhatToDo() {
        Exec.Result result =
                ReleaseArtifacts.trySh(
                        directory, "mkdir copy; cp \"$1\" copy; copy/etcd", Binaries.quorate());
        assertEquals(1, result.exitCode());
        assertTrue(result.stderr().contains("etcd-v*.tar.gz"), result::stderr);
    }

    @Test
    void clientPortIsOpenBeforeTheMemberLogsItsPeerConnection() throws IOException {
        List<Member> cluster =
                List.of(
                        members.create("a", Binaries.quorate()),
                        members.create("b", Binaries.quorate()));
        Member first = cluster.getFirst();
        String peers = "a=" + first.peerUrl() + ",b=" + cluster.getLast().peerUrl();
        CompletableFuture<String> starting = first.whenLogged("became follower");
        for (Member member : cluster) {
            member.asClusterMember()
                    .addFlags("--name=" + member.name(), "--initial-cluster=" + peers);
        }

        first.launch();
        first.await(starting);
        new Socket("127.0.0.1", first.clientPort()).close();
        cluster.getLast().launch();

        for (Member member : cluster) {
            member.awaitLog("established TCP streaming connection with remote peer");
        }
    }

    @Test
    void httpAndHttpsShareAPort() throws Exception {
        Certificates certificates = new Certificates(members.newDirectory("keys"));
        certificates.issue("server");
        certificates.issue("client");
        String address = "127.0.0.1:" + Member.freePort();
        members.start(
                "shared",
                Binaries.quorate(),
                "--listen-client-urls=http://" + address + ",https://" + address,
                "--cert-file=" + certificates.certificate("server"),
                "--key-file=" + certificates.key("server"),
                "--trusted-ca-file=" + certificates.ca());
        String script =
                """
                etcdctl="$1 --dial-timeout=60s --command-timeout=60s"
                tls="--cacert $3 --cert $4 --key $5"
                $etcdctl --endpoints "http://$2" put k v
                $etcdctl --endpoints "https://$2" $tls get k --print-value-only
                curl -fsS -o /dev/null -w '%{http_code}\\n' "http://$2/version"
                curl -fsS -o /dev/null -w '%{http_code}\\n' $tls "https://$2/version"
                curl -fs --cacert "$3" "https://$2/version" || echo certificate required
                """;

        assertEquals(
                "OK\nv\n200\n200\ncertificate required\n",
                ReleaseArtifacts.sh(
                        directory,
                        script,
                        Binaries.etcdctl37(),
                        address,
                        certificates.ca(),
                        certificates.certificate("client"),
                        certificates.key("client")));
    }
}
