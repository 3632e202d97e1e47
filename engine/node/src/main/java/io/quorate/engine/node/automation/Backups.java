package io.quorate.engine.node.automation;

import io.quorate.engine.node.automation.Formation.RestorePoint;
import io.quorate.spi.discovery.DesiredMembership.Restore;

import java.io.IOException;
import java.util.List;

/**
 * The cluster's continuous backup, as automatic membership sees it. The methods block, and the
 * messages of their exceptions are meant for the operator. Not thread-safe.
 */
public interface Backups {
    /** Returns whether the backup holds any cluster's history; false if none is configured. */
    boolean holdsHistory() throws IOException;

    /** Fails if this member cannot write to the backup. Does nothing if none is configured. */
    default void checkWritable() throws IOException {}

    /** Returns the highest ID that {@link #recordRestore} has stored, or 0. */
    long lastRestoreId() throws IOException;

    /**
     * Records outside the members' volumes that a restore has been carried out. Idempotent.
     *
     * @param clusterId the cluster that it has created; 0 if that is not certain
     */
    void recordRestore(long restoreId, long clusterId) throws IOException;

    /**
     * Checks all that can be known about a request without restoring it, and changes no data.
     *
     * @return the ID of the history that it denotes
     * @throws IOException if it cannot be carried out, or could mean several histories
     */
    String check(Restore request) throws IOException;

    /**
     * Restores the data of this founder next to its current data, for {@link Volume#create}.
     *
     * @param history the result of {@link #check}
     * @return the state that the request denotes at present
     */
    RestorePoint stage(List<PendingMember> founders, Restore request, String history)
            throws IOException;

    /** Stages the state that other founders have restored. */
    void stage(List<PendingMember> founders, RestorePoint point) throws IOException;
}
