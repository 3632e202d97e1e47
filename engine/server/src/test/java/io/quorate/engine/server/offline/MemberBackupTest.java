package io.quorate.engine.server.offline;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertNotEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.quorate.api.http.server.ConfigException;
import io.quorate.engine.server.LiveMember;
import io.quorate.engine.server.config.ServerConfig.Storage;
import io.quorate.spi.storage.StorageException;

import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

import java.io.IOException;
import java.nio.file.Path;
import java.util.Optional;

/** Checks that the backup of a stopped member starts as a separate cluster. */
@Timeout(120)
@Tag("C2-20")
@Tag("UT-10")
class MemberBackupTest {
    @TempDir Path directory;

    private MemberBackup.Result backUp(String from, String to, boolean withV3) throws IOException {
        return MemberBackup.run(
                new MemberBackup.Request(
                        directory.resolve(from),
                        Optional.empty(),
                        directory.resolve(to),
                        Optional.empty(),
                        withV3,
                        Storage.of("file")));
    }

    @Test
    void backupContainsRequestedDataWithNewIds() throws Exception {
        String v2Response;
        long id;
        int hash;
        try (LiveMember member = new LiveMember(directory.resolve("member"), "file")) {
            member.put("key", "of v3");
            member.v2Request("/foo", "value=bar");
            v2Response = member.v2Request("/foo", "");
            id = member.server.node().status().memberId();
            hash = member.hash();
            assertThrows(
                    StorageException.LockedException.class, () -> backUp("member", "early", true));
            // After a crash, all these writes are in the log but not in the state.
            member.copyAsCrashed(directory.resolve("crashed"));
        }
        for (String from : new String[] {"member", "crashed"}) {
            assertTrue(backUp(from, from + "-v2", false).v3Omitted());
            try (LiveMember copy = new LiveMember(directory.resolve(from + "-v2"), "file")) {
                assertEquals(v2Response, copy.v2Request("/foo", ""));
                assertEquals("", copy.get("key"));
                assertEquals(2, copy.put("key", "new"));
            }
            MemberBackup.Result fullBackup = backUp(from, from + "-all", true);
            assertEquals(1, fullBackup.keys());
            try (LiveMember copy = new LiveMember(directory.resolve(from + "-all"), "file")) {
                assertEquals(v2Response, copy.v2Request("/foo", ""));
                assertEquals(hash, copy.hash());
                assertNotEquals(id, copy.server.node().status().memberId());
            }
        }
        ConfigException notEmpty =
                assertThrows(ConfigException.class, () -> backUp("member", "crashed", true));
        assertTrue(notEmpty.getMessage().contains("is not empty"), notEmpty::getMessage);
    }
}
