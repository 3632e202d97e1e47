package io.quorate.engine.state.alarm;

import io.quorate.engine.state.command.AuthCommand;
import io.quorate.engine.state.command.Command;
import io.quorate.engine.state.command.QuotaCost;
import io.quorate.engine.state.model.Alarm;
import io.quorate.engine.state.model.EtcdError;
import io.quorate.engine.state.model.EtcdException;
import io.quorate.engine.state.schema.Keyspaces;
import io.quorate.spi.storage.Cursor;
import io.quorate.spi.storage.ReadView;
import io.quorate.spi.storage.WriteBatch;

import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;

/**
 * The alarms that are raised, and what the cluster refuses meanwhile. Every member refuses the same
 * commands, because alarms come through the log too. Changed by the apply thread, read by any
 * thread.
 */
public final class AlarmStore {
    private static final byte[] NO_VALUE = new byte[0];
    private static final Comparator<Alarm> ORDER =
            Comparator.comparingInt(Alarm::type)
                    .thenComparing(Alarm::memberId, Long::compareUnsigned);

    private volatile List<Alarm> active;

    public AlarmStore(ReadView view) {
        List<Alarm> loaded = new ArrayList<>();
        try (Cursor cursor = view.cursor(Keyspaces.ALARM, null, null, false)) {
            while (cursor.next()) loaded.add(AlarmCodec.decode(cursor.key()));
        }
        loaded.sort(ORDER);
        active = List.copyOf(loaded);
    }

    /** By type, then by member. */
    public List<Alarm> list() {
        return active;
    }

    /** Returns the alarm, raised before or not; none for the type NONE (MA-02). */
    public List<Alarm> raise(Alarm alarm, WriteBatch batch) {
        if (alarm.type() == Alarm.NONE) return List.of();
        if (!active.contains(alarm)) {
            batch.put(Keyspaces.ALARM, AlarmCodec.encode(alarm), NO_VALUE);
            List<Alarm> changed = new ArrayList<>(active);
            changed.add(alarm);
            changed.sort(ORDER);
            active = List.copyOf(changed);
        }
        return List.of(alarm);
    }

    /** Returns what was cleared, if anything (MA-03). */
    public List<Alarm> clear(Alarm alarm, WriteBatch batch) {
        if (!active.contains(alarm)) return List.of();
        batch.delete(Keyspaces.ALARM, AlarmCodec.encode(alarm));
        active = active.stream().filter(other -> !other.equals(alarm)).toList();
        return List.of(alarm);
    }

    /**
     * @throws EtcdException when an alarm forbids the command (SE-48, SE-50)
     */
    public void check(Command command) {
        if (active.isEmpty()) return;
        if (isActive(Alarm.CORRUPT) && touchesKeys(command)) {
            throw EtcdError.CORRUPT_CLUSTER.exception();
        }
        if (isActive(Alarm.NOSPACE) && QuotaCost.of(command) > 0) {
            throw EtcdError.NO_SPACE.exception();
        }
    }

    private boolean isActive(int type) {
        return active.stream().anyMatch(alarm -> alarm.type() == type);
    }

    private static boolean touchesKeys(Command command) {
        return switch (command) {
            case Command.Put put -> true;
            case Command.DeleteRange delete -> true;
            case Command.Txn txn -> true;
            case Command.Compact compact -> true;
            case Command.V2Write change -> true;
            case Command.LeaseGrant grant -> true;
            case Command.LeaseRevoke revoke -> true;
            case Command.LeaseCheckpoint checkpoint -> false;
            case Command.MemberAdd add -> false;
            case Command.MemberRemove remove -> false;
            case Command.MemberUpdate update -> false;
            case Command.MemberPromote promote -> false;
            case Command.MemberAttributes attributes -> false;
            case Command.ClusterVersion version -> false;
            case Command.RaiseAlarm raise -> false;
            case Command.ClearAlarm clear -> false;
            case Command.Downgrade downgrade -> false;
            case AuthCommand auth -> false;
        };
    }
}
