package io.quorate.engine.raft.protocol;

/** The type of an {@link Entry}. The ordinal is the value on the wire. */
public enum EntryType {
    /** An application command. */
    NORMAL,
    /** A configuration change of a single member. */
    CONF_CHANGE,
    /** A configuration change of any number of members, which may use joint consensus. */
    CONF_CHANGE_V2
}
