package io.quorate.engine.console;

import io.quorate.api.text.Bytes;
import io.quorate.engine.state.KeyScan;
import io.quorate.engine.state.KeySpan;
import io.quorate.engine.state.Lease;
import io.quorate.engine.state.StateMachine;

import java.util.Arrays;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import java.util.TreeSet;

/**
 * Locks and elections. Both are keys {@code NAME/LEASE}, whether the server or a client's library
 * has made them, and the key that was created first holds. A queue is told only when all of it was
 * seen, since a part of it could name the wrong holder.
 */
record Queues(StateMachine state) implements Question {
    private static final int QUEUES_MAX = 100;
    private static final int PLACES_NAMED = 10;
    private static final int VALUE_BYTES_MAX = 100;

    /**
     * @param lease in hex
     * @param value its first bytes; candidates of an election have one
     */
    record Place(byte[] key, String lease, long since, byte[] value) {}

    /**
     * @param first the holder, then those that are next
     */
    record Queue(byte[] key, int length, List<Place> first) {}

    record Found(List<Queue> rows, boolean complete) {}

    @Override
    public Found answer(Inquiry inquiry) {
        return VisibleKeys.read(state, inquiry, keys -> find(keys, inquiry.effort()));
    }

    private Found find(VisibleKeys keys, Effort effort) {
        Map<byte[], Queue> queues = new TreeMap<>(Arrays::compareUnsigned);
        for (Lease lease : effort.mayGoOn() ? state.leases() : List.<Lease>of()) {
            String id = Long.toString(lease.id(), 16);
            for (byte[] key : state.leaseKeys(lease.id())) {
                if (queues.size() == QUEUES_MAX || !effort.mayGoOn()) {
                    return new Found(List.copyOf(queues.values()), false);
                }
                if (!Bytes.of(key).endsWith("/" + id)) continue;
                byte[] prefix = Arrays.copyOf(key, key.length - id.length());
                if (queues.containsKey(prefix)) continue;
                queue(prefix, keys, effort).ifPresent(queue -> queues.put(prefix, queue));
            }
        }
        return new Found(List.copyOf(queues.values()), !effort.isSpent());
    }

    private static Optional<Queue> queue(byte[] prefix, VisibleKeys keys, Effort effort) {
        KeySpan span = KeySpan.prefix(prefix);
        if (!keys.viewer().mayRead(span)) return Optional.empty();
        var first =
                new TreeSet<>(
                        Comparator.comparingLong(KeyScan.Version::created)
                                .thenComparing(KeyScan.Version::key, Arrays::compareUnsigned));
        int length = keys.count(span);
        for (int place = 0; place < length; place++) {
            if (!effort.mayGoOn()) return Optional.empty();
            first.add(keys.at(span, place).orElseThrow());
            if (first.size() > PLACES_NAMED) first.removeLast();
        }
        if (first.isEmpty()) return Optional.empty();
        return Optional.of(
                new Queue(
                        prefix,
                        length,
                        first.stream().map(version -> place(version, effort)).toList()));
    }

    private static Place place(KeyScan.Version version, Effort effort) {
        byte[] value = effort.read(version.value());
        return new Place(
                effort.told(version.key()),
                Long.toString(version.lease(), 16),
                version.created(),
                Arrays.copyOf(value, Math.min(value.length, VALUE_BYTES_MAX)));
    }
}
