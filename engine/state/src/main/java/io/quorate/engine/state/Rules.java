package io.quorate.engine.state;

import java.nio.ByteBuffer;
import java.util.Arrays;
import java.util.Optional;

/**
 * The rules by which a state applies its log: our own, or etcd's where those differ (ADR 24). They
 * are kept with the state, so that a tool that replays the log finds them. A state that has never
 * been among etcd has no such row.
 *
 * @param etcd empty for our own rules
 * @param since index of the last entry that was applied by the other rules; 0 for none
 */
public record Rules(Optional<EtcdPeers> etcd, long since) {
    /** The name of the row in the keyspace meta. It belongs to one member, and in no file. */
    public static final String ROW = "rules";

    static final Rules OWN = new Rules(Optional.empty(), 0);

    static Rules of(Meta meta) {
        byte[] row = meta.get(ROW);
        if (row == null) return OWN;
        if (row.length != Long.BYTES && row.length != 2 * Long.BYTES + Integer.BYTES) {
            throw Rows.malformed(Keyspaces.META, ROW);
        }
        ByteBuffer in = ByteBuffer.wrap(row);
        long since = in.getLong();
        return new Rules(
                in.hasRemaining()
                        ? Optional.of(new EtcdPeers(in.getLong(), in.getInt()))
                        : Optional.empty(),
                since);
    }

    byte[] row() {
        ByteBuffer out = ByteBuffer.allocate(2 * Long.BYTES + Integer.BYTES).putLong(since);
        etcd.ifPresent(peers -> out.putLong(peers.leaseTtlMin()).putInt(peers.learnersMax()));
        return Arrays.copyOf(out.array(), out.position());
    }

    /** Whether they are etcd's. */
    public boolean amongEtcd() {
        return etcd.isPresent();
    }
}
