package io.quorate.engine.state.compat;

import io.quorate.engine.state.mvcc.RecordReader;
import io.quorate.engine.state.schema.Keyspaces;
import io.quorate.engine.state.schema.MetaStore;

import java.nio.ByteBuffer;
import java.util.Arrays;
import java.util.Optional;

/**
 * The rules by which a state applies its log: our own, or etcd's where those differ (ADR 24). They
 * are kept with the state, so that a tool that replays the log finds them. A state that has never
 * been among etcd has no such row.
 *
 * @param etcd empty for our own rules
 * @param sinceIndex index of the last entry that was applied by the other rules; 0 for none
 */
public record CompatibilityMode(Optional<EtcdApplySettings> etcd, long sinceIndex) {
    /** The name of the row in the keyspace meta. It belongs to one member, and in no file. */
    public static final String META_KEY = "rules";

    static final CompatibilityMode NATIVE = new CompatibilityMode(Optional.empty(), 0);

    public static CompatibilityMode load(MetaStore meta) {
        byte[] record = meta.get(META_KEY);
        if (record == null) return NATIVE;
        if (record.length != Long.BYTES && record.length != 2 * Long.BYTES + Integer.BYTES) {
            throw RecordReader.malformed(Keyspaces.META, META_KEY);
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
        etcd.ifPresent(
                settings -> out.putLong(settings.minLeaseTtl()).putInt(settings.maxLearners()));
        return Arrays.copyOf(out.array(), out.position());
    }

    /** Whether they are etcd's. */
    public boolean isEtcdCompatible() {
        return etcd.isPresent();
    }
}
