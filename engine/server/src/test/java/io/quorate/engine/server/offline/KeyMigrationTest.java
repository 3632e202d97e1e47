package io.quorate.engine.server.offline;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.quorate.api.common.ConfigException;
import io.quorate.api.proto.mvcc.KeyValue;
import io.quorate.engine.server.LiveMember;
import io.quorate.engine.server.config.ServerConfig.Storage;
import io.quorate.engine.state.membership.MemberJson;
import io.quorate.engine.state.model.Member;
import io.quorate.engine.state.schema.Keyspaces;
import io.quorate.spi.storage.StateStore.Durability;
import io.quorate.spi.storage.StorageException;
import io.quorate.spi.storage.WriteBatch;

import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermissions;
import java.util.List;
import java.util.Optional;

/** Tests the offline migration of v2 keys to v3. */
@Timeout(120)
class KeyMigrationTest {
    @TempDir Path tempDir;

    private int migrate(String dataDirName, boolean includeTtlKeys, Optional<Path> transformer)
            throws IOException {
        return KeyMigration.run(
                new KeyMigration.Request(
                        tempDir.resolve(dataDirName),
                        Optional.empty(),
                        includeTtlKeys,
                        transformer,
                        Storage.of("file")));
    }

    private int migrate(String dataDirName) throws IOException {
        return migrate(dataDirName, true, Optional.empty());
    }

    private LiveMember start(String dataDirName) throws Exception {
        return new LiveMember(tempDir.resolve(dataDirName), "file");
    }

    /** Returns the {@code modifiedIndex} of a v2 response. */
    private static long modifiedIndex(String response) {
        return Long.parseLong(response.replaceAll("(?s).*?\"modifiedIndex\":(\\d+).*", "$1"));
    }

    @Test
    @Tag("CT-61")
    void indexesBecomeRevisionsInEmptyV3Store() throws Exception {
        long lastIndex;
        try (LiveMember member = start("member")) {
            member.v2Request("/foo", "value=first");
            member.v2Request("/dir/_hidden", "value=%3Cb%3E");
            lastIndex = modifiedIndex(member.v2Request("/foo", "value=bar"));
            StorageException lockedError =
                    assertThrows(StorageException.LockedException.class, () -> migrate("member"));
            assertTrue(lockedError.getMessage().contains("stop it first"), lockedError::getMessage);
            // After a crash, all these writes are in the log but not in the state store.
            member.copyAsCrashed(tempDir.resolve("crashed"));
        }
        for (String dataDirName : List.of("member", "crashed")) {
            assertEquals(2, migrate(dataDirName));
            assertEquals(0, migrate(dataDirName));
            try (LiveMember member = start(dataDirName)) {
                KeyValue foo = member.getKeyValue("/foo");
                assertEquals("bar", foo.getValue().toStringUtf8());
                assertEquals(lastIndex, foo.getModRevision());
                assertEquals(1, foo.getVersion());
                assertEquals("<b>", member.get("/dir/_hidden"));
                assertEquals(lastIndex + 1, member.put("/foo", "v3"));
                assertEquals(lastIndex, modifiedIndex(member.v2Request("/foo", "")));
            }
        }
    }

    @Test
    void existingV3KeysGetNewVersions() throws Exception {
        long createRevision;
        try (LiveMember member = start("member")) {
            createRevision = member.put("/both", "v3-value");
            member.put("v3-only", "v3-value");
            member.v2Request("/both", "value=v2-value");
            member.v2Request("/with-ttl", "value=1&ttl=1000");
        }
        assertEquals(1, migrate("member", false, Optional.empty()));
        assertEquals(1, migrate("member"));
        try (LiveMember member = start("member")) {
            KeyValue overwrittenKey = member.getKeyValue("/both");
            assertEquals("v2-value", overwrittenKey.getValue().toStringUtf8());
            assertEquals(createRevision, overwrittenKey.getCreateRevision());
            assertEquals(2, overwrittenKey.getVersion());
            assertEquals("v3-value", member.get("v3-only"));
            assertEquals("1", member.get("/with-ttl"));
        }
    }

    @Test
    @Tag("CT-61")
    void transformerProducesTheKeys() throws Exception {
        try (LiveMember member = start("member")) {
            member.v2Request("/dir/foo", "value=bar");
        }
        Path transformerInputFile = tempDir.resolve("nodes");
        // A KeyValue: key "new", revisions 5 and 6, version 1, value "v".
        Path program =
                writeScript(
                        "cat >" + transformerInputFile,
                        "printf '\\016\\0\\0\\0\\0\\0\\0\\0'",
                        "printf '\\012\\003new\\020\\005\\030\\006\\040\\001\\052\\001v'");
        assertEquals(1, migrate("member", true, Optional.of(program)));
        String input =
                Files.readString(transformerInputFile).replaceAll("Index\":\\d+", "Index\":N");
        assertEquals(
                """
                {"key":"/dir","dir":true,"modifiedIndex":N,"createdIndex":N}
                {"key":"/dir/foo","value":"bar","modifiedIndex":N,"createdIndex":N}
                """,
                input);
        for (String script : List.of("cat >/dev/null; exit 3", "exit 3", "cat")) {
            Path failingProgram = writeScript(script);
            assertThrows(
                    IOException.class,
                    () -> migrate("member", true, Optional.of(failingProgram)),
                    script);
        }
        try (LiveMember member = start("member")) {
            assertEquals("v", member.get("new"));
            assertEquals("", member.get("/dir/foo"));
        }
    }

    private Path writeScript(String... lines) throws IOException {
        Path program = Files.createTempFile(tempDir, "transform", "");
        Files.writeString(program, "#!/bin/sh\n" + String.join("\n", lines) + "\n");
        return Files.setPosixFilePermissions(program, PosixFilePermissions.fromString("rwx------"));
    }

    @Test
    void unappliedEntriesInMultiMemberClusterAreRejected() throws Exception {
        try (LiveMember member = start("member")) {
            member.v2Request("/foo", "value=bar");
            member.copyAsCrashed(tempDir.resolve("crashed"));
        }
        try (var stores = new OfflineStores(Storage.of("file"));
                var stoppedMember =
                        StoppedMember.open(stores, tempDir.resolve("crashed"), Optional.empty())) {
            WriteBatch batch = new WriteBatch();
            for (long id = 1; id <= 2; id++) {
                Member member =
                        new Member(id, "m" + id, List.of("http://m" + id), List.of(), false);
                batch.put(Keyspaces.MEMBERS, new byte[] {(byte) id}, MemberJson.write(member));
            }
            stoppedMember
                    .state()
                    .commit(batch, stoppedMember.state().applied(), Durability.SYNC)
                    .join();
        }
        ConfigException thrown = assertThrows(ConfigException.class, () -> migrate("crashed"));
        assertTrue(thrown.getMessage().contains("start all members"), thrown::getMessage);
    }
}
