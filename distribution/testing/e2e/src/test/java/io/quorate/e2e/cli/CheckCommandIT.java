package io.quorate.e2e.cli;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.quorate.e2e.framework.Binaries;
import io.quorate.e2e.framework.Exec;
import io.quorate.e2e.framework.Member;
import io.quorate.e2e.framework.Members;
import io.quorate.e2e.framework.ReleaseArtifacts;

import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

import java.nio.file.Files;
import java.util.ArrayList;
import java.util.List;

/** Runs {@code etcd check} on the data of a running member. */
class CheckCommandIT {
    @RegisterExtension final Members members = Members.perTest();

    private static Exec.Result check(Member member, String... flags) {
        List<Object> command =
                new ArrayList<>(
                        List.of(Binaries.quorate(), "check", "--data-dir=" + member.dataDir()));
        command.addAll(List.of(flags));
        return Exec.run(command.toArray());
    }

    private static void assertPasses(Exec.Result result, String note) {
        assertEquals(0, result.exitCode(), result::output);
        assertTrue(result.stdout().contains(note), result::output);
    }

    private static String files(Member member) {
        return ReleaseArtifacts.sh(member.directory(), "find . | sort");
    }

    @Test
    @Tag("ci")
    void findsMistakesAndChangesNothingWhileEtcdOrQuorateRuns() {
        Member member = members.create("old", Binaries.etcd37());
        member.start();
        assertEquals(0, member.etcdctl("put", "k", "v").exitCode());
        assertPasses(check(member), "will convert etcd's data");
        check(member, "--storage-state=memory").assertFails("does not persist data");
        member.stop();

        member.withExecutable(Binaries.quorate()).start();
        String before = files(member);
        assertPasses(
                check(
                        member,
                        "--storage-state=xodus",
                        "--peer-auto-tls",
                        "--listen-peer-urls=https://127.0.0.1:" + member.peerPort(),
                        "--log-outputs=" + member.directory().resolve("new.log")),
                "convert the state store from file to xodus");
        check(member, "--storage-setting=file.state.cash-bytes=1MiB")
                .assertFails("did you mean \"cache-bytes\"");
        assertEquals(before, files(member));
        assertEquals(0, member.etcdctl("put", "k", "w").exitCode());
    }

    @ParameterizedTest
    @Tag("nightly")
    @CsvSource(
            delimiter = '|',
            textBlock =
                    """
                    --transport-setting=tcp.idle-timeout=soon | it must be a duration
                    --storage-log=fiel | did you mean
                    --listen-peer-urls=http://192.0.2.1:2380 | an address of this host
                    --listen-peer-urls=https://127.0.0.1:2380 | KeyFile and CertFile
                    --initial-cluster=other=http://localhost:2380 | couldn't find local name
                    --discovery-plugin=auto | auto.size
                    --admission-plugin=absent | unknown admission plugin
                    --backup-url=file:/x?y | must not contain
                    --log-level=loud | loud
                    --memory-limit=64MiB | too low
                    """)
    void namesTheMistakeOfANewMember(String flag, String message) {
        Member member = members.create("new", Binaries.quorate());
        check(member, flag).assertFails(message);
        assertFalse(Files.exists(member.dataDir().resolve("member")));
    }
}
