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
 * The active alarms, and the commands that they block. Alarms are replicated through the log, so
 * all members reject the same commands. The apply thread writes, and any thread reads.
 */
public final class AlarmStore {
    private static final byte[] NO_VALUE = new byte[0];
    private static final Comparator<Alarm> ALARM_ORDER =
            Comparator.comparingInt(Alarm::type)
                    .thenComparing(Alarm::memberId, Long::compareUnsigned);

    private volatile List<Alarm> activeAlarms;

    public AlarmStore(ReadView view) {
        List<Alarm> loadedAlarms = new ArrayList<>();
        try (Cursor cursor = view.cursor(Keyspaces.ALARM, null, null, false)) {
            while (cursor.next()) loadedAlarms.add(AlarmCodec.decode(cursor.key()));
        }
        loadedAlarms.sort(ALARM_ORDER);
        activeAlarms = List.copyOf(loadedAlarms);
    }

    /** Returns the active alarms, ordered by type and then by member ID. */
    public List<Alarm> list() {
        return activeAlarms;
    }

    /**
     * Activates an alarm and returns it, even if it was already active. Ignores the type NONE and
     * returns an empty list.
     */
    public List<Alarm> raise(Alarm alarm, WriteBatch batch) {
        if (alarm.type() == Alarm.NONE) return List.of();
        if (!activeAlarms.contains(alarm)) {
            batch.put(Keyspaces.ALARM, AlarmCodec.encode(alarm), NO_VALUE);
            List<Alarm> updatedAlarms = new ArrayList<>(activeAlarms);
            updatedAlarms.add(alarm);
            updatedAlarms.sort(ALARM_ORDER);
            activeAlarms = List.copyOf(updatedAlarms);
        }
        return List.of(alarm);
    }

    /** Deactivates an alarm and returns it, or returns an empty list if it was not active. */
    public List<Alarm> clear(Alarm alarm, WriteBatch batch) {
        if (!activeAlarms.contains(alarm)) return List.of();
        batch.delete(Keyspaces.ALARM, AlarmCodec.encode(alarm));
        activeAlarms = activeAlarms.stream().filter(other -> !other.equals(alarm)).toList();
        return List.of(alarm);
    }

    /**
     * Checks a command against the active alarms.
     *
     * @throws EtcdException if an alarm blocks the command
     */
    public void checkNotBlocked(Command command) {
        if (activeAlarms.isEmpty()) return;
        if (isActive(Alarm.CORRUPT) && isBlockedByCorruptAlarm(command)) {
            throw EtcdError.CORRUPT_CLUSTER.exception();
        }
        if (isActive(Alarm.NOSPACE) && QuotaCost.of(command) > 0) {
            throw EtcdError.NO_SPACE.exception();
        }
    }

    private boolean isActive(int type) {
        return activeAlarms.stream().anyMatch(alarm -> alarm.type() == type);
    }

    private static boolean isBlockedByCorruptAlarm(Command command) {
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
            case Command.BeginRestore restore -> false;
            case Command.CompleteRestore restore -> false;
            case Command.RaiseAlarm raise -> false;
            case Command.ClearAlarm clear -> false;
            case Command.Downgrade downgrade -> false;
            case AuthCommand auth -> false;
        };
    }
}
