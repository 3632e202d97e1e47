package io.quorate.engine.state.compat;

import io.quorate.engine.state.mvcc.RecordReader;
import io.quorate.engine.state.schema.Keyspaces;
import io.quorate.engine.state.schema.MetaStore;

import java.nio.ByteBuffer;
import java.util.Arrays;
import java.util.Optional;

/**
 * Whether the log is applied in native mode, or in etcd-compatible mode where the two differ (ADR
 * 24). The mode is kept in the state store, so that offline tools replay the log in the same way. A
 * state store that has never been part of a mixed cluster has no stored mode.
 *
 * @param etcdSettings the settings of the etcd members, or empty in native mode
 * @param sinceIndex the index of the last entry that was applied in the other mode, or 0 if there
 *     is none
 */
public record CompatibilityMode(Optional<EtcdApplySettings> etcdSettings, long sinceIndex) {
    /**
     * The key in the {@code meta} keyspace. The record is local to a member, and is excluded from
     * snapshot files.
     */
    public static final String META_KEY = "rules";

    static final CompatibilityMode NATIVE = new CompatibilityMode(Optional.empty(), 0);

    public static CompatibilityMode load(MetaStore meta) {
        byte[] record = meta.get(META_KEY);
        if (record == null) return NATIVE;
        if (record.length != Long.BYTES && record.length != 2 * Long.BYTES + Integer.BYTES) {
            throw RecordReader.malformedRecordException(Keyspaces.META, META_KEY);
        }
        ByteBuffer in = ByteBuffer.wrap(record);
        long sinceIndex = in.getLong();
        return new CompatibilityMode(
                in.hasRemaining()
                        ? Optional.of(new EtcdApplySettings(in.getLong(), in.getInt()))
                        : Optional.empty(),
                sinceIndex);
    }

    public byte[] encode() {
        ByteBuffer out = ByteBuffer.allocate(2 * Long.BYTES + Integer.BYTES).putLong(sinceIndex);
        etcdSettings.ifPresent(
                settings -> out.putLong(settings.minLeaseTtl()).putInt(settings.maxLearners()));
        return Arrays.copyOf(out.array(), out.position());
    }

    /** Returns whether the log is applied as etcd applies it. */
    public boolean isEtcdCompatible() {
        return etcdSettings.isPresent();
    }
}
