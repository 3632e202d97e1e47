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
 * Inspects the Linux packages and the tarball with the bundled runtime, using their native tools.
 * {@code src/test/sh/clean-debian.sh} installs the packages under a real systemd.
 */
@Tag("nightly")
class PackagesIT {
    @RegisterExtension final Members members = Members.perTest();

    @Test
    @Tag("PK-10")
    @Tag("PK-12")
    @Tag("SD-67")
    void debAndRpmContainSameFilesAndRunnableServer() throws IOException {
        Path directory = members.newDirectory("packages");
        String script =
                """
                dpkg-deb --extract "$1" deb
                mkdir rpm
                rpm2archive --nocompression - <"$2" | tar -x -C rpm
                diff --recursive --no-dereference deb rpm
                dpkg-deb --info "$1" conffiles
                rpm --dbpath "$PWD/db" -qp --qf '[%{FILENAMES} %{FILEFLAGS:fflags}\\n]' "$2" | grep ' c'
                readlink deb/usr/bin/etcd
                grep -E '^(Type|User|ExecStart)=' deb/usr/lib/systemd/system/etcd.service
                """;
        assertEquals(
                """
                /etc/etcd/etcd.conf
                /etc/etcd/etcd.conf cn
                /opt/quorate/bin/etcd
                Type=notify
                User=etcd
                ExecStart=/opt/quorate/bin/etcd
                """,
                ReleaseArtifacts.sh(
                        directory,
                        script,
                        ReleaseArtifacts.findBySuffix(".deb"),
                        ReleaseArtifacts.findBySuffix(".rpm")));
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
                (cd "${1%/*}" && grep with-runtime SHA256SUMS | sha256sum --check --quiet)
                tar -xzf "$1"
                ln -s "quorate-$2/bin/etcd" etcd
                JAVA_HOME= QUORATE_JAVA_OPTS=-XshowSettings:properties ./etcd --version 2>&1
                """;
        String output =
                ReleaseArtifacts.sh(
                        members.newDirectory("tarball"),
                        script,
                        ReleaseArtifacts.findBySuffix("-with-runtime.tar.gz"),
                        ReleaseArtifacts.VERSION);
        assertTrue(output.contains("/quorate-" + ReleaseArtifacts.VERSION + "/runtime\n"), output);
        assertTrue(output.contains("etcd Version: 3.7."), output);
    }
}
