package io.quorate.e2e.kv;

import static org.junit.jupiter.api.Assertions.assertTrue;

import io.quorate.e2e.framework.Binaries;
import io.quorate.e2e.framework.Member;
import io.quorate.e2e.framework.Members;

import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;

import java.util.List;

/**
 * A member on each pair of storage plugins for log and state gets the same random calls. Whatever
 * keeps its data, it gives the same answers and hashes. Pairs that survive a kill are killed and
 * restarted at each checkpoint; their state is made durable every hundred entries meanwhile.
 */
class StoragePairsIT {
    private static final List<String> PLUGINS = List.of("memory", "file", "xodus");

    @RegisterExtension final Members members = Members.perTest();

    @Test
    @Tag("SE-14")
    @Tag("T1")
    @Tag("T2")
    void everyPluginPairGivesSameResponsesAndHashes() {
        StorageComparison comparison = new StorageComparison();
        for (String log : PLUGINS) {
            for (String state : PLUGINS) {
                String name = log + "-" + state;
                Member member =
                        members.start(
                                name,
                                Binaries.quorate(),
                                "--storage-log=" + log,
                                "--storage-state=" + state,
                                "--snapshot-count=5",
                                "--snapshot-catchup-entries=20");
                comparison.compare(name, member, !name.contains("memory"));
                assertTrue(
                        member.log().contains("\"plugin\":\"" + state + "\""), member::diagnostics);
                member.kill();
            }
        }
    }
}
