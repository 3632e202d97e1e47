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
 * Sends the same random requests to a member on every combination of log and state plugins;
 * responses and hashes must be equal. Persistent combinations are killed and restarted at each
 * checkpoint, and their state is synced every 100 entries in between.
 */
@Tag("nightly")
class StoragePairsIT {
    private static final List<String> PLUGINS = List.of("memory", "file", "xodus");

    @RegisterExtension final Members members = Members.perTest();

    @Test
    @Tag("SE-14")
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
