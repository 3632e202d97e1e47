package io.quorate.engine.service.v2;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.quorate.api.metrics.MetricRegistry;
import io.quorate.engine.service.policy.AuditTrail;
import io.quorate.engine.service.policy.RequestLimit;
import io.quorate.engine.service.policy.RequestLimiter;
import io.quorate.engine.service.policy.RequestPolicies;
import io.quorate.spi.audit.AuditListener;
import io.quorate.spi.audit.AuditRecord;

import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;

/** Tests audit logging and rate limiting of v2 requests. */
@Timeout(60)
class V2RequestPoliciesTest {
    private final List<String> records = new ArrayList<>();

    private final class RecordingListener implements AuditListener {
        @Override
        public void record(List<AuditRecord> batch, long dropped) {
            for (AuditRecord record : batch) {
                records.add(
                        record.toJson().replaceAll("\"time\":\"[^\"]*\",|\"revision\":\\d+,", ""));
            }
        }

        @Override
        public void close() {}
    }

    @Test
    void longMethodIsTruncatedInAuditRecord() {
        AuditTrail trail =
                new AuditTrail(
                        false,
                        Map.of("test", new RecordingListener()),
                        1 << 20,
                        new MetricRegistry());
        try (V2Member member =
                new V2Member(new RequestPolicies(Optional.of(trail), Optional.empty()))) {
            member.send("X".repeat(1000) + " /v2/keys/a");
        }
        trail.close();
        assertEquals(1, records.size());
        assertTrue(records.getFirst().contains('"' + "X".repeat(256) + "... /v2/keys"));
    }

    @Test
    void writesAndDenialsAreAuditedWithoutValues() {
        MetricRegistry metrics = new MetricRegistry();
        AuditTrail trail =
                new AuditTrail(false, Map.of("test", new RecordingListener()), 1 << 20, metrics);
        try (V2Member member =
                new V2Member(new RequestPolicies(Optional.of(trail), Optional.empty()))) {
            member.send("PUT /v2/keys/a%20b?prevExist=false value=secret");
            member.send("GET /v2/keys/a%20b");
            member.send("PUT /v2/keys/a%20b?prevValue=secret2 value=secret");
            for (String user : List.of("root", "u")) {
                member.send(
                        "PUT /v2/auth/users/%s {\"user\":\"%s\",\"password\":\"secret\"}"
                                .formatted(user, user));
            }
            member.send("PUT /v2/auth/enable");
            member.send("PUT@root:secret /v2/keys/c value=secret");
            member.send("GET@u:wrong /v2/keys/c");
            member.send("DELETE@u:secret /v2/auth/users/root");
        }
        trail.close();
        assertEquals(
                """
                {"method":"PUT /v2/keys","targets":[{"key":"/a b"}],"code":"201"}
                {"method":"PUT /v2/keys","targets":[{"key":"/a b"}],"code":"412"}
                {"method":"PUT /v2/auth/users/root","code":"201"}
                {"method":"PUT /v2/auth/users/u","code":"201"}
                {"method":"PUT /v2/auth/enable","code":"200"}
                {"user":"root","method":"PUT /v2/keys","targets":[{"key":"/c"}],"code":"201"}
                {"method":"GET /v2/keys","targets":[{"key":"/c"},{"user":"u"}],"code":"401"}
                {"method":"DELETE /v2/auth/users/root","targets":[{"user":"u"}],"code":"401"}
                """
                        .strip(),
                String.join("\n", records));
    }

    @Test
    void requestOverLimitIsRejectedButWatchIsNot() {
        RequestLimiter limiter =
                new RequestLimiter(
                        List.of(RequestLimit.parse("prefix:/jobs/ bytes=10")),
                        new MetricRegistry());
        try (V2Member member =
                new V2Member(new RequestPolicies(Optional.empty(), Optional.of(limiter)))) {
            assertEquals(
                    201,
                    member.send("PUT /v2/keys/jobs/1 value=" + "1".repeat(1000)).head.status());
            V2Member.RecordedResponse rejectedResponse = member.send("PUT /v2/keys/jobs/2 value=1");
            assertEquals(500, rejectedResponse.head.status());
            assertTrue(rejectedResponse.body().contains("etcdserver: too many requests"));
            assertEquals(200, member.send("GET /v2/keys/jobs/2?wait=true").head.status());
            assertEquals(201, member.send("PUT /v2/keys/web value=1").head.status());
        }
    }
}
