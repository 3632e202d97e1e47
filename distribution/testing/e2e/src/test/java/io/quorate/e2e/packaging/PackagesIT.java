package io.quorate.e2e.packaging;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.quorate.e2e.framework.Member;
import io.quorate.e2e.framework.Members;
import io.quorate.e2e.framework.ReleaseArtifacts;

import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;

import java.io.IOException;
import java.nio.file.Path;

/**
 * Inspects the Linux packages and the tarball with the bundled runtime of the staged release.
 * {@code .ci/nightly hosts} installs the packages under a real systemd.
 */
@Tag("nightly")
class PackagesIT {
    private final Release release = Release.staged();

    @RegisterExtension final Members members = Members.perTest();

    @Test
    @Tag("PK-10")
    @Tag("PK-12")
    @Tag("SD-67")
    void debAndRpmContainSameFilesAndRunnableServer() throws IOException {
        Path directory = members.newDirectory("packages");
        String packageVersion = release.version().replace('-', '~');
        String script =
                """
                dpkg-deb --extract "$1" deb
                mkdir rpm
                rpm2archive --nocompression - <"$2" | tar -x -C rpm
                diff --recursive --no-dereference deb rpm
                dpkg-deb --info "$1" conffiles
                rpm --dbpath "$PWD/db" -qp --qf '[%{FILENAMES} %{FILEFLAGS:fflags}\\n]' "$2" | grep ' c'
                readlink deb/usr/bin/etcd
                head -n 1 deb/opt/quorate/lib/etcd.aot.stamp
                grep -E '^(Type|User|EnvironmentFile|ExecStart)=' deb/usr/lib/systemd/system/etcd.service
                """;
        assertEquals(
                """
                /etc/etcd/etcd.conf
                /etc/etcd/etcd.conf cn
                /opt/quorate/bin/etcd
                /opt/quorate/runtime/bin/java
                Type=notify
                User=etcd
                EnvironmentFile=-/etc/default/etcd
                EnvironmentFile=-/etc/etcd/etcd.conf
                ExecStart=/opt/quorate/bin/etcd $DAEMON_ARGS
                """,
                ReleaseArtifacts.sh(
                        directory,
                        script,
                        release.file("quorate_%s_amd64.deb".formatted(packageVersion)),
                        release.file("quorate-%s-1.x86_64.rpm".formatted(packageVersion))));
        Member member = members.create("deb", directory.resolve("deb/opt/quorate/bin/etcd"));
        member.withEnv("JAVA_HOME", System.getProperty("java.home")).start();
        assertEquals(
                directory.resolve("deb/opt/quorate/runtime/bin/java").toRealPath(),
                Path.of("/proc/" + member.pid() + "/exe").toRealPath());
    }

    @Test
    @Tag("PK-01")
    void tarballWithRuntimeRunsThroughSymlink() throws IOException {
        String script =
                """
                tar -xzf "$1"
                ln -s "quorate-$2/bin/etcd" etcd
                JAVA_HOME= QUORATE_JAVA_OPTS=-XshowSettings:properties ./etcd --version 2>&1
                """;
        String output =
                ReleaseArtifacts.sh(
                        members.newDirectory("tarball"),
                        script,
                        release.file("quorate-VERSION-linux-amd64-with-runtime.tar.gz"),
                        release.version());
        assertTrue(output.contains("/quorate-" + release.version() + "/runtime\n"), output);
        assertTrue(output.contains("etcd Version: 3.7."), output);
    }

    @Test
    void tarballWithRuntimeHasCachesForOpt() throws IOException {
        String script =
                """
                tar -xzf "$1"
                export JAVA_HOME= QUORATE_AOT= QUORATE_JAVA_OPTS=-Xlog:aot
                unshare --map-root-user --mount sh -ec 'mount --bind . /opt
                  for program in etcdctl etcdutl; do /opt/quorate-*/bin/$program version; done' |
                  grep -c 'Using AOT-linked classes: true'
                """;
        Path tarball = release.file("quorate-VERSION-linux-amd64-with-runtime.tar.gz");
        assertEquals("2\n", ReleaseArtifacts.sh(members.newDirectory("opt"), script, tarball));
    }
}
