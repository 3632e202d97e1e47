package io.quorate.backend.xodus;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import jetbrains.exodus.env.Environment;
import jetbrains.exodus.env.Environments;
import jetbrains.exodus.env.ReadWriteTransaction;
import jetbrains.exodus.tree.ExpiredLoggableCollection;

import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

import java.io.File;

/** Verifies the patch of {@code backends/xodus-shaded}. */
class XodusPatchTest {
    /** The garbage collector makes such a commit for a file without live records. */
    @Test
    void emptyCommitLeavesNoGarbageForLaterCommits(@TempDir File directory) {
        try (Environment environment = Environments.newInstance(directory)) {
            environment.executeInTransaction(
                    transaction -> assertTrue(((ReadWriteTransaction) transaction).forceFlush()));
        }

        assertEquals(0, ExpiredLoggableCollection.getEMPTY().getSize());
    }
}
