package io.quorate.engine.state.alarm;

import static org.junit.jupiter.api.Assertions.assertArrayEquals;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;

import io.quorate.engine.state.Requests;
import io.quorate.engine.state.StateMachineFixture;
import io.quorate.engine.state.command.Command;
import io.quorate.engine.state.command.QuotaCost;
import io.quorate.engine.state.command.Result;
import io.quorate.engine.state.model.Alarm;
import io.quorate.engine.state.model.DowngradeInfo;
import io.quorate.engine.state.model.EtcdError;
import io.quorate.engine.state.schema.Keyspaces;
import io.quorate.spi.storage.ReadView;
import io.quorate.spi.storage.StorageException;

import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

import java.util.HexFormat;
import java.util.List;

/** Tests alarms and the commands that they block, quota costs, and the downgrade state. */
class AlarmStoreTest {
    private static final Alarm NOSPACE_ALARM = new Alarm(6, Alarm.NOSPACE);
    private static final Alarm CORRUPT_ALARM = new Alarm(-5, Alarm.CORRUPT);

    private final StateMachineFixture fixture = new StateMachineFixture();

    @AfterEach
    void close() {
        fixture.close();
    }

    private List<Alarm> raiseAlarm(Alarm alarm) {
        return ((Result.Alarms) fixture.apply(new Command.RaiseAlarm(alarm))).alarms();
    }

    private List<Alarm> clearAlarm(Alarm alarm) {
        return ((Result.Alarms) fixture.apply(new Command.ClearAlarm(alarm))).alarms();
    }

    @Test
    @Tag("SE-48")
    @Tag("SE-49")
    void noSpaceAlarmRejectsPutsButAllowsDeletesAndCompaction() {
        fixture.put("a", "1");
        fixture.put("b", "1");
        raiseAlarm(NOSPACE_ALARM);

        fixture.assertRejected(EtcdError.NO_SPACE, Requests.put("c", "1"));
        fixture.assertRejected(
                EtcdError.NO_SPACE,
                new Command.Txn(List.of(), List.of(), List.of(Requests.put("c", "1"))));
        fixture.delete("a");
        fixture.txn(new Command.Txn(List.of(), List.of(Requests.delete("b")), List.of()));
        fixture.compact(4);
        assertEquals("", fixture.content(0));

        fixture.assertRejected(EtcdError.NO_SPACE, Requests.put("c", "1"));
        clearAlarm(NOSPACE_ALARM);
        fixture.put("c", "1");
        assertEquals("c=1", fixture.content(0));
    }

    @Test
    @Tag("SE-50")
    void corruptAlarmRejectsAllKeyWrites() {
        fixture.put("a", "1");
        raiseAlarm(CORRUPT_ALARM);
        raiseAlarm(NOSPACE_ALARM);

        fixture.assertRejected(EtcdError.CORRUPT_CLUSTER, Requests.put("a", "2"));
        fixture.assertRejected(EtcdError.CORRUPT_CLUSTER, Requests.delete("a"));
        fixture.assertRejected(EtcdError.CORRUPT_CLUSTER, Requests.compact(2));
        fixture.assertRejected(
                EtcdError.CORRUPT_CLUSTER, new Command.Txn(List.of(), List.of(), List.of()));
        assertEquals("a=1", fixture.content(0));

        clearAlarm(CORRUPT_ALARM);
        fixture.assertRejected(EtcdError.NO_SPACE, Requests.put("a", "2"));
        fixture.delete("a");
    }

    @Test
    @Tag("MA-01")
    @Tag("MA-02")
    @Tag("MA-03")
    void alarmsAreRaisedAndClearedIndividually() {
        assertEquals(List.of(), raiseAlarm(new Alarm(5, Alarm.NONE)));
        assertEquals(List.of(CORRUPT_ALARM), raiseAlarm(CORRUPT_ALARM));
        assertEquals(List.of(CORRUPT_ALARM), raiseAlarm(CORRUPT_ALARM));
        assertEquals(List.of(NOSPACE_ALARM), raiseAlarm(NOSPACE_ALARM));
        assertEquals(List.of(NOSPACE_ALARM, CORRUPT_ALARM), fixture.state.alarms());

        assertEquals(List.of(), clearAlarm(new Alarm(0, Alarm.CORRUPT)));
        assertEquals(List.of(), clearAlarm(new Alarm(-5, Alarm.NOSPACE)));
        assertEquals(List.of(CORRUPT_ALARM), clearAlarm(CORRUPT_ALARM));
        assertEquals(List.of(), clearAlarm(CORRUPT_ALARM));
        assertEquals(List.of(NOSPACE_ALARM), fixture.state.alarms());
        assertEquals(1, fixture.state.revision());
    }

    @Test
    void alarmsSurviveRestartInEtcdFormat() {
        raiseAlarm(CORRUPT_ALARM);
        raiseAlarm(NOSPACE_ALARM);
        clearAlarm(NOSPACE_ALARM);
        fixture.restart();

        assertEquals(List.of(CORRUPT_ALARM), fixture.state.alarms());
        assertEquals(1, fixture.store.recordCount(Keyspaces.ALARM));
        try (ReadView view = fixture.store.view()) {
            byte[] alarmKey = HexFormat.of().parseHex("08fbffffffffffffffff011002");
            assertArrayEquals(new byte[0], view.get(Keyspaces.ALARM, alarmKey));
        }
        fixture.assertRejected(EtcdError.CORRUPT_CLUSTER, Requests.put("a", "2"));
    }

    @Test
    void alarmCodecRoundTripsAndRejectsMalformedInput() {
        for (Alarm alarm :
                List.of(
                        NOSPACE_ALARM,
                        CORRUPT_ALARM,
                        new Alarm(0, Alarm.CORRUPT),
                        new Alarm(7, 7),
                        new Alarm(Long.MIN_VALUE, 300))) {
            assertEquals(alarm, AlarmCodec.decode(AlarmCodec.encode(alarm)));
        }
        for (String malformedHex : List.of("08", "0880", "ff01", "08ffffffffffffffffffffff01")) {
            assertThrows(
                    StorageException.CorruptionException.class,
                    () -> AlarmCodec.decode(HexFormat.of().parseHex(malformedHex)),
                    malformedHex);
        }
    }

    @Test
    @Tag("MA-08")
    void statusTextMatchesEtcd() {
        assertEquals("memberID:6 alarm:NOSPACE", NOSPACE_ALARM.statusText());
        assertEquals("memberID:18446744073709551611 alarm:CORRUPT", CORRUPT_ALARM.statusText());
        assertEquals("memberID:7 alarm:7", new Alarm(7, 7).statusText());
    }

    @Test
    @Tag("SE-45")
    void onlyCommandsThatAddDataHaveQuotaCost() {
        Command.Put smallPut = Requests.put("a", "1");
        Command.Put largePut = Requests.put("ab", "123");
        assertEquals(258, QuotaCost.of(smallPut));
        assertEquals(261, QuotaCost.of(largePut));
        assertEquals(64, QuotaCost.of(new Command.LeaseGrant(7, 60)));
        assertEquals(0, QuotaCost.of(Requests.delete("a")));
        assertEquals(0, QuotaCost.of(Requests.compact(3)));
        Command.Txn nestedTxn = new Command.Txn(List.of(), List.of(smallPut, largePut), List.of());
        assertEquals(519, QuotaCost.of(nestedTxn));
        assertEquals(
                519,
                QuotaCost.of(new Command.Txn(List.of(), List.of(largePut), List.of(nestedTxn))));
    }

    @Test
    @Tag("MA-20")
    @Tag("MA-21")
    void downgradeStateSurvivesRestart() {
        assertEquals(DowngradeInfo.NONE, fixture.state.membership().downgrade());
        DowngradeInfo downgrade = new DowngradeInfo(true, "3.6.0");
        fixture.apply(new Command.Downgrade(downgrade));
        fixture.restart();
        assertEquals(downgrade, fixture.state.membership().downgrade());
        fixture.apply(new Command.Downgrade(DowngradeInfo.NONE));
        fixture.restart();
        assertEquals(DowngradeInfo.NONE, fixture.state.membership().downgrade());
    }
}
