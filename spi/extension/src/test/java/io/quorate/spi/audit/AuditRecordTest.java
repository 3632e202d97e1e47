package io.quorate.spi.audit;

import static org.junit.jupiter.api.Assertions.assertEquals;

import org.junit.jupiter.api.Test;

import java.time.Instant;
import java.util.List;

class AuditRecordTest {
    @Test
    void jsonEscapesStringsAndOmitsEmptyFields() {
        var targets =
                List.of(
                        new AuditRecord.Target("key", "a", "b"),
                        new AuditRecord.Target("user", ""));
        String user = "\"\\\b\f\n\r\t\u001f</é";
        var record = new AuditRecord(Instant.EPOCH, user, "", "", "m", targets, 2, 3, "OK", "");
        assertEquals(
                "{\"time\":\"1970-01-01T00:00:00Z\",\"user\":\"\\\"\\\\\\b\\f\\n\\r\\t\\u001f</é\","
                        + "\"method\":\"m\",\"targets\":[{\"key\":\"a\",\"range_end\":\"b\"},"
                        + "{\"user\":\"\"}],\"omitted_targets\":2,\"revision\":3,\"code\":\"OK\"}",
                record.toJson());
    }
}
