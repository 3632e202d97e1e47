package io.quorate.engine.server.automation;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.quorate.engine.node.automation.Formation;
import io.quorate.engine.node.automation.Formation.RestorePoint;
import io.quorate.engine.node.automation.Origin;
import io.quorate.engine.node.automation.PendingMember;
import io.quorate.engine.node.automation.Volume.JoinState;
import io.quorate.engine.node.automation.Volume.Obsolescence;
import io.quorate.engine.node.membership.ExistingCluster;
import io.quorate.engine.server.storage.MemberLayout;
import io.quorate.spi.storage.StorageException;

import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Optional;

class FileVolumeTest {
    private static final JoinState JOIN_STATE = new JoinState(1, List.of("http://a:2380"));
    private static final List<PendingMember> FOUNDERS =
            List.of(new PendingMember("a", "http://a:2380", 1));
    private static final Origin FOUNDED =
            new Origin.Founded(new Formation(FOUNDERS, Optional.empty()));
    private static final Origin RESTORED =
            new Origin.Founded(new Formation(FOUNDERS, Optional.of(new RestorePoint(1, "h", 2))));
    private static final Origin JOINED_AFTER_RESTORE =
            new Origin.Joined(new ExistingCluster(1, List.of()), 1);
    private static final String STAGED_FILE = "membership/staging/member/state/data";

    @TempDir Path directory;

    /** Returns a new instance, so that tests see only what survives a restart. */
    private FileVolume volume() {
        return new FileVolume(new MemberLayout(path(""), Optional.empty()));
    }

    @Test
    void missingDirectoryAndEmptyMountPointHaveNoData() throws IOException {
        assertFalse(volume().hasData());
        assertEquals(Optional.empty(), volume().origin());
        assertEquals(Optional.empty(), volume().joinState());
        volume().deleteJoinState();
        assertFalse(Files.exists(path("")));

        Files.createDirectories(path("lost+found"));
        Files.createDirectories(path("member"));
        assertFalse(volume().hasData());
        volume().create(FOUNDED);
        assertEquals(Optional.of(FOUNDED), volume().origin());
    }

    @Test
    void recreatedAnchorMarksACopyUntilItIsAcceptedOrDeleted() throws IOException {
        volume().saveJoinState(JOIN_STATE);
        assertFalse(volume().isCopy());
        write("membership/anchor-created", "2001-01-01T00:00:00Z");
        volume().saveJoinState(JOIN_STATE);
        assertTrue(volume().isCopy());
        volume().acceptCopy();
        assertFalse(volume().isCopy());

        write("membership/anchor-created", "2001-01-01T00:00:00Z");
        Files.delete(path("membership/anchor"));
        assertFalse(volume().isCopy());
    }

    @Test
    void joinStateAndStagedFilesAreNotDataAndAreDeletedTogether() throws IOException {
        volume().saveJoinState(new JoinState(9, List.of()));
        volume().saveJoinState(JOIN_STATE);
        write(STAGED_FILE, "staged");
        assertEquals(Optional.of(JOIN_STATE), volume().joinState());
        assertFalse(volume().hasData());

        volume().deleteJoinState();

        assertEquals(Optional.empty(), volume().joinState());
        assertFalse(Files.exists(volume().stagingDir()));
    }

    @Test
    void malformedJoinStateCountsAsMissing() throws IOException {
        write("membership/ticket", "{");
        assertEquals(Optional.empty(), volume().joinState());
    }

    @Test
    void memberThatHasNeverRunIsIntactData() {
        volume().create(FOUNDED);

        assertTrue(volume().hasData());
        assertEquals(Optional.of(FOUNDED), volume().origin());
        volume().checkIntegrity();
    }

    @Test
    void restoredFounderGetsTheStagedData() throws IOException {
        write(STAGED_FILE, "restored");
        volume().create(RESTORED);

        assertEquals("restored", Files.readString(path("member/state/data")));
        assertEquals(Optional.of(RESTORED), volume().origin());
    }

    @Test
    void restoredFounderIsNeverCreatedEmpty() {
        assertThrows(StorageException.class, () -> volume().create(RESTORED));
        assertFalse(volume().hasData());
    }

    @Test
    void joiningMemberDiscardsTheStagedData() throws IOException {
        write(STAGED_FILE, "restored");
        volume().create(JOINED_AFTER_RESTORE);

        assertFalse(Files.exists(path("member/state")));
        assertEquals(Optional.of(JOINED_AFTER_RESTORE), volume().origin());
    }

    @Test
    void dataThatPredatesAutomaticMembershipIsIntactAndNeverOverwritten() throws IOException {
        write("member/state/data", "old");
        assertTrue(volume().hasData());
        assertEquals(Optional.empty(), volume().origin());
        volume().checkIntegrity();

        assertThrows(StorageException.class, () -> volume().create(FOUNDED));
        assertEquals("old", Files.readString(path("member/state/data")));
    }

    /** Start-up reports this with the next step. */
    @Test
    void interruptedOfflineRestoreIsDataButNotCorrupt() throws IOException {
        Files.createDirectories(path("member.incomplete"));

        assertTrue(volume().hasData());
        volume().checkIntegrity();
    }

    @Test
    void memberThatHasLostItsStoresIsCorrupt() throws IOException {
        volume().create(FOUNDED);
        write("member/identity", "1");

        assertCorrupt("the log and the state store are missing");
    }

    @Test
    void memberThatHasLostItsIdentityIsCorrupt() throws IOException {
        volume().create(FOUNDED);
        write("member/state/data", "data");
        volume().checkIntegrity();
        write(
                "member/descriptor",
                "format=2\nstorage-log=file\nstorage-state=file\ntransport=tcp\n");

        assertCorrupt("the identity is missing");
    }

    @Test
    void malformedDescriptorIsCorrupt() throws IOException {
        write("member/state/data", "data");
        write("member/descriptor", "");

        assertCorrupt("descriptor is corrupt");
    }

    @Test
    void malformedOriginIsCorrupt() throws IOException {
        write("member/state/data", "data");
        write("member/origin", "{");

        assertCorrupt("origin is corrupt");
    }

    @Test
    void corruptionMarkLastsUntilItIsDeleted() throws IOException {
        volume().create(FOUNDED);
        volume().markCorrupt(new IOException("bad checksum"));

        assertCorrupt("delete that file and restart");
        assertTrue(Files.readString(path("member/corrupt")).contains("bad checksum"));
        Files.delete(path("member/corrupt"));
        volume().checkIntegrity();
    }

    @ParameterizedTest
    @CsvSource({"CORRUPT, corrupt", "SUPERSEDED, superseded"})
    void dataThatMayBeUniqueIsAlwaysKept(Obsolescence reason, String name) throws IOException {
        setAsideTwoMembers(reason);

        assertEquals("first", Files.readString(path("membership/" + name + "-1/state/data")));
        assertEquals("second", Files.readString(path("membership/" + name + "-2/state/data")));
    }

    @Test
    void onlyTheLastRemovedMemberIsKept() throws IOException {
        setAsideTwoMembers(Obsolescence.REMOVED);

        assertEquals("second", Files.readString(path("membership/removed/state/data")));
    }

    private void setAsideTwoMembers(Obsolescence reason) throws IOException {
        for (String content : List.of("first", "second")) {
            write("member/state/data", content);
            volume().setAside(reason);
            assertFalse(volume().hasData());
        }
    }

    private void assertCorrupt(String error) {
        String message =
                assertThrows(StorageException.CorruptionException.class, volume()::checkIntegrity)
                        .getMessage();
        assertTrue(message.contains(error), message);
        assertTrue(volume().hasData());
    }

    private Path path(String name) {
        return directory.resolve("data").resolve(name);
    }

    private void write(String name, String content) throws IOException {
        Files.createDirectories(path(name).getParent());
        Files.writeString(path(name), content);
    }
}
