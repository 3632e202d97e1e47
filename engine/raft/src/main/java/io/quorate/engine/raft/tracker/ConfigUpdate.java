package io.quorate.engine.raft.tracker;

import java.util.List;

/** The result of a configuration change: the new configuration and the progress of its members. */
public record ConfigUpdate(ActiveConfig membership, List<Progress> members) {}
