package io.quorate.engine.node.peer;

/**
 * What a member reports about itself to the console of another.
 *
 * @param dbBytes the size of its state on disk
 * @param clockMillis its wall clock, in milliseconds since the epoch
 * @param release its Quorate release; empty if it is not reported
 * @param product the product and its version, for display; empty if it is not reported
 * @param backend the name of its storage backend; empty if it is not reported
 * @param replica whether it is a read replica
 * @param priority the leader priority that it advertises
 */
public record PeerProgress(
        long term,
        long committedIndex,
        long appliedIndex,
        long dbBytes,
        long clockMillis,
        String release,
        String product,
        String backend,
        boolean replica,
        int priority) {}
