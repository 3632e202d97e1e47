package io.quorate.e2e.packaging;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.quorate.e2e.framework.Binaries;
import io.quorate.e2e.framework.Exec;
import io.quorate.e2e.framework.Member;
import io.quorate.e2e.framework.Members;
import io.quorate.e2e.framework.ReleaseArtifacts;

import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.regex.MatchResult;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/** Packs and runs a distribution with its own names, ports, files and defaults. */
@Tag("nightly")
class RenamedProductIT {
    @RegisterExtension final Members members = Members.perTest();

    private Path directory;

    private Exec.Result pack(String recipe) throws IOException {
        directory = members.newDirectory("product");
        Files.writeString(directory.resolve("tool"), "#!/bin/sh\necho tool\n");
        Files.writeString(
                directory.resolve("acme.yml"), "name: acme-store\nversion: 2.0.0\n" + recipe);
        return ReleaseArtifacts.trySh(
                directory,
                "\"$1\"/bin/quorate-pack acme.yml --formats tarball && tar -xzf dist/*.tar.gz --strip-components=1",
                Binaries.home());
    }

    /** The variables of etcd and of Quorate would each make a command fail. */
    private String sh(String script) {
        return ReleaseArtifacts.sh(
                directory,
                "export ETCD_SNAPSHOT_COUNT=x ETCDCTL_API=2 ETCDCTL_ENDPOINTS=x:1 QUORATE_JAVA_OPTS=x ACME_AOT=off ACMECTL_COMMAND_TIMEOUT=60s ACMECTL_DIAL_TIMEOUT=60s HOME=$PWD PATH=$PWD/bin:$PATH; exec 2>&1; "
                        + script);
    }

    @Test
    void productUsesOnlyItsOwnNames() throws IOException {
        int port = Member.freePort();
        Exec.Result packed =
                pack(
                        """
                        product: Acme Store
                        names: {server: acme, user: keeper}
                        ports: {client: %d, peer: %d}
                        files: {bin/acme-tool: tool}
                        jvm-options: ['-Dacme.greeting=a "b" c']
                        documentation-url: https://docs.acme.example/2
                        defaults: {storage-native-memory: 60, memory-limit: 512MiB}
                        """
                                .formatted(port, Member.freePort()));
        assertEquals(0, packed.exitCode(), packed::output);
        assertEquals("", sh("find bin conf -name '*etcd*'"));
        assertEquals("", sh("! grep -h '^[^#]*etcd' Dockerfile conf/compose.yml"));
        assertTrue(sh("cat Dockerfile").contains("install -d -o keeper -g keeper /var/lib/acme"));
        assertEquals("tool\n", sh("./acme-tool"));
        String texts =
                sh(
                        "acme --help; acme init --help; acme check --help; acmectl --help; acmectl snapshot --help; acmectl options; acmeutl snapshot restore --help; acmectl role; ! acme join; ! acmectl nonsense; grep -v '^#' conf/acme*; cat conf/acme.conf");
        Matcher leftover =
                Pattern.compile(
                                ".*(etcdctl|etcdutl|ETCD_|/(etc|lib|log)/etcd\\b|(User|Directory)=etcd\\b|\\.etcd|:23(79|80)\\b|etcd (init|join|node)|etcd3|\\(Quorate\\)).*")
                        .matcher(texts);
        assertEquals(List.of(), leftover.results().map(MatchResult::group).toList());
        assertTrue(
                sh("cat conf/monitoring/alerts.yml")
                        .contains(
                                "url: https://docs.acme.example/2/docs/operations/monitoring.md#"));
        assertTrue(sh("cat docs/operations/monitoring.md").contains("acmectl "));

        String output =
                sh(
                        """
                        acme init --address 127.0.0.1 >init.txt
                        ACME_JAVA_OPTS=-XshowSettings:properties sh -ac '. .acme/acme.conf && exec acme' >log 2>&1 &
                        trap "kill $!; wait" EXIT
                        acmectl put a b
                        acmectl endpoint version --cluster
                        grep -o 'acme.greeting.*\\|"native-storage-bytes":[0-9]*' log
                        cat init.txt
                        """);
        for (String part :
                List.of(
                        "https://127.0.0.1:"
                                + port
                                + ", Acme Store, 2.0.0, "
                                + ReleaseArtifacts.VERSION,
                        "acme.greeting = a \"b\" c",
                        "\"native-storage-bytes\":" + (196 << 20),
                        "  acme join 127.0.0.1\n",
                        "Administer the cluster with: acmectl")) {
            assertTrue(output.contains(part), () -> part + " in " + output);
        }
    }

    @Test
    void misspelledDefaultOfAPluginIsRejected() throws IOException {
        pack("defaults: {storage-setting: [file.state.cash-bytes=1MiB]}")
                .assertFails("did you mean \"cache-bytes\"");
    }
}
