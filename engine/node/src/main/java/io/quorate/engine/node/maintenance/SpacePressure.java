package io.quorate.engine.node.maintenance;

/**
 * How far the state exceeds the storage quota or its share of the memory. Compacted history that
 * has yet to be deleted is included, so this determines how urgent its deletion is.
 */
public enum SpacePressure {
    /** The state is within the limit. */
    NONE,

    /** The state exceeds the limit by at most a quarter. */
    HIGH,

    /** The state exceeds the limit by more than a quarter. */
    CRITICAL;

    static SpacePressure of(long usedBytes, long limitBytes) {
        if (usedBytes <= limitBytes) return NONE;
        return usedBytes - limitBytes <= limitBytes / 4 ? HIGH : CRITICAL;
    }

    /** Returns the higher of two pressures. */
    public SpacePressure max(SpacePressure other) {
        return compareTo(other) >= 0 ? this : other;
    }
}
