package io.quorate.engine.node.metrics;

import static io.quorate.engine.node.testing.TestMember.bytes;
import static io.quorate.engine.node.testing.TestMember.putCommand;
import static io.quorate.engine.settings.PluginSettings.STORAGE_DECORATOR;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertNull;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.google.protobuf.ByteString;

import io.quorate.api.metrics.MetricRegistry;
import io.quorate.api.proto.Compare;
import io.quorate.engine.settings.Configuration;
import io.quorate.engine.state.command.Command;
import io.quorate.engine.state.model.RangeQuery;
import io.quorate.spi.storage.StorageEnv;
import io.quorate.testing.CapturedLog;

import org.junit.jupiter.api.Test;

import java.time.Duration;
import java.util.Collections;
import java.util.List;

class SlowOperationLogTest {
    private static final String SLOW_APPLY = "apply request took too long";
    private static final Command.RangeOp RANGE =
            new Command.RangeOp(RangeQuery.range(bytes("/a\n"), bytes("/b")));
    private static final Command.Txn TXN =
            new Command.Txn(
                    List.of(
                            Compare.newBuilder()
                                    .setTarget(Compare.CompareTarget.VALUE)
                                    .setKey(ByteString.copyFromUtf8("k"))
                                    .setValue(ByteString.copyFromUtf8("old"))
                                    .build()),
                    List.of(putCommand("k", "secret")),
                    List.of(RANGE));

    @Test
    void fsyncOfMoreThanOneSecondIsLogged() {
        var metrics = new StorageMetrics(new MetricRegistry());
        try (var log = new CapturedLog("io.quorate.engine.node")) {
            metrics.observe(StorageEnv.Timing.LOG_FSYNC, 1_000_000_000);
            assertNull(log.field("slow fdatasync", "took"));
            metrics.observe(StorageEnv.Timing.LOG_FSYNC, 1_001_000_000);
            assertEquals(Duration.ofMillis(1001), log.field("slow fdatasync", "took"));
        }
    }

    @Test
    void slowReadNamesItsRange() {
        try (var log = new CapturedLog("io.quorate.engine.node")) {
            new SlowApplyLog(Configuration.DEFAULT, new MetricRegistry())
                    .reportRead(RANGE, "", null, 1);
            assertEquals("read-only range ", log.field(SLOW_APPLY, "prefix"));
            assertEquals("key:\"/a\\n\" range_end:\"/b\"", log.field(SLOW_APPLY, "request"));
        }
    }

    @Test
    void slowWriteNamesKeysButNotValues() {
        assertEquals(
                "txn:<compare:<target:VALUE key:\"k\" value_size:3>"
                        + " success:<request_put:<key:\"k\" value_size:6>>"
                        + " failure:<request_range:<key:\"/a\\n\" range_end:\"/b\">>>",
                logged(TXN, "none"));
    }

    @Test
    void keysAreOmittedWithEncryptionAtRest() {
        assertEquals(
                "txn:<compare:<target:VALUE key_size:1 value_size:3>"
                        + " success:<request_put:<key_size:1 value_size:6>>"
                        + " failure:<request_range:<key_size:3 range_end_size:2>>>",
                logged(TXN, "encryption"));
    }

    @Test
    void longAndDeepRequestsAreTruncated() {
        List<Command.Op> puts = Collections.nCopies(128, putCommand("k".repeat(10_000), ""));
        var txn = new Command.Txn(List.of(), puts, puts);
        assertTrue(logged(txn, "").length() < 4096);
        for (int i = 0; i < 10_000; i++) txn = new Command.Txn(List.of(), List.of(txn), List.of());
        assertTrue(logged(txn, "").length() < 4096);
    }

    private static String logged(Command command, String decorator) {
        try (var log = new CapturedLog("io.quorate.engine.node")) {
            new SlowApplyLog(
                            Configuration.DEFAULT.with(STORAGE_DECORATOR, decorator),
                            new MetricRegistry())
                    .reportCommand(command, "Txn", 1);
            return (String) log.field(SLOW_APPLY, "request");
        }
    }
}
