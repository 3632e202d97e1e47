package io.quorate.e2e.security;

import static org.junit.jupiter.api.Assumptions.assumeTrue;

import io.quorate.e2e.framework.Binaries;
import io.quorate.e2e.framework.Member;
import io.quorate.e2e.framework.Members;
import io.quorate.e2e.framework.ReleaseArtifacts;

import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.api.io.TempDir;

import java.io.IOException;
import java.nio.file.Path;

/** Root runs the programs on the service user's files. {@code EtcdutlTest} covers each command. */
@Tag("ci")
final class RootIT {
    @RegisterExtension final Members members = Members.perTest();

    /** Not under the build directory, which another user may be unable to enter. */
    @TempDir Path directory;

    @BeforeEach
    void install() {
        assumeTrue(ReleaseArtifacts.sh(directory, "id -u").equals("0\n"), "requires root");
        String script =
                """
                mkdir lib service
                cp -r "$1/bin" "$1/conf" .
                cp "$1"/lib/*.jar lib
                chmod -R a+rX .
                chown nobody service
                echo precious >outside
                """;
        ReleaseArtifacts.sh(directory, script, Binaries.home());
    }

    @Test
    void backupScriptWorksAndARefusedCommandNamesOneThatDoes() throws IOException {
        Member member = members.start("m1", Binaries.quorate());
        String script =
                """
                ln -s ../outside service/backup.db.part
                bin/etcdctl --endpoints "$1" --dial-timeout=60s snapshot save service/backup.db
                test "$(cat outside)" = precious
                data="service/it's $(printf '\\303\\244')"
                bin/etcdutl snapshot restore service/backup.db --data-dir "$data"

                sudo() { user=$2; shift 2; setpriv --reuid="$user" --regid=65534 --clear-groups "$@"; }
                for owner in nobody 54321; do
                  chown -R $owner service
                  if bin/etcdutl defrag --data-dir "$data" 2>error; then exit 1; fi
                  eval "$(tail -n 1 error)"
                  test -z "$(find service ! -user $owner)"
                done
                """;
        ReleaseArtifacts.sh(directory, script, member.endpoint());
    }

    @Test
    void memberRunsAsRootOnAnotherUsersDataUnlessALinkLeadsOutOfIt() throws IOException {
        Member member = members.start("m1", Binaries.quorate());
        member.stop();
        ReleaseArtifacts.sh(directory, "chown -R nobody \"$1\"", member.dataDir());
        member.start();
        member.awaitLog("running as root on data that another user controls");
        member.stop();

        String script =
                """
                ln -s "$PWD/created" "$1/member/member.lock"
                chown -h nobody "$1/member/member.lock"
                timeout 60 bin/etcd --data-dir "$1" 2>&1 | grep 'root does not follow the symbolic link'
                test ! -e created
                """;
        ReleaseArtifacts.sh(directory, script, member.dataDir());
    }

    @Test
    void pluginIsNotInstalledInAnotherUsersDirectory() {
        String script =
                """
                bin/etcd plugins install acme.jar --plugins-dir service/plugins 2>&1 |
                  grep -F "sudo -u nobody $PWD/bin/etcd plugins install acme.jar"
                test ! -e service/plugins
                # The owner of the installation controls the program anyway.
                chown -R nobody lib
                bin/etcd plugins --plugins-dir service
                """;
        ReleaseArtifacts.sh(directory, script);
    }

    /** The JDK is a script. Without the capability, lib is read-only, as it is in the unit. */
    @Test
    void aotCacheInAnotherUsersDirectoryIsNeitherUsedNorRecorded() {
        String script =
                """
                mkdir -p jdk/bin cache
                echo 'JAVA_VERSION="25"' >jdk/release
                cat >jdk/bin/java <<'END'
                #!/bin/sh
                for option; do case $option in -XX:AOTCacheOutput=*) : >"${option#*=}" ;; esac; done
                echo "$@"
                END
                chmod 555 jdk/bin/java lib
                export JAVA_HOME="$PWD/jdk" QUORATE_AOT= XDG_CACHE_HOME="$PWD/cache"
                confined='setpriv --bounding-set=-dac_override --inh-caps=-all env'
                $confined QUORATE_AOT=record bin/etcd
                $confined bin/etcd | grep -F "AOTCache=$PWD/cache"

                chown nobody cache
                $confined bin/etcd | grep quorate.aot=missing
                $confined QUORATE_AOT=record bin/etcd 2>&1 | grep 'belongs to another user'
                """;
        ReleaseArtifacts.sh(directory, script);
    }
}
