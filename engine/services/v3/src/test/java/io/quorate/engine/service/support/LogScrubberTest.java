package io.quorate.engine.service.support;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

import java.util.List;

class LogScrubberTest {
    @ParameterizedTest
    @ValueSource(
            strings = {
                "'caller':'service/AuthService.java:1','msg':'m','user':'CANARY'",
                "'caller':'metrics/SlowApplyLog.java:1','request':'put CANARY','error':'CANARY'",
                "'caller':'raft/New.java:1','a-new-field':['CANARY'],'nested':{'to':'CANARY'}",
                "'logger':'com.acme','caller':'storage/Db.java:1','msg':'CANARY','error':'CANARY'",
                "'caller':'etcdserver/util.go:1','msg':'CANARY'",
                "'caller':'server/HttpListener.java:1','path':'/v2/keys/CANARY'",
                "'caller':'etcd/Launcher.java:1','error':'GET https://d.example/CANARY failed'",
                "'caller':'etcd/Launcher.java:1','error':'bad key \\'CANARY\\'','stacktrace':'a.BError: CANARY\\nCANARY\\n\\tat a.B.c(B.java:1)'"
            })
    void clientDataAndSecretsAreMasked(String fields) {
        String line = LogScrubber.scrub("{" + fields.replace('\'', '"') + "}").orElseThrow();
        assertFalse(line.contains("CANARY"), line);
    }

    @Test
    void causesNumbersAndFramesStay() {
        String line =
                "{'level':'warn','caller':'storage/Stores.java:1','msg':'m','error':'no space','took':'2s','time spent':'1s','prefix':'','term':7,'stacktrace':'a.BError\\n\\tat a.B.c(B.java:1)'}"
                        .replace('\'', '"');
        assertEquals(line, LogScrubber.scrub(line).orElseThrow());
    }

    @Test
    void recentLogIsBoundedAndKeepsWarningsThroughAFlood() {
        var log = new RecentLog();
        log.add("{\"level\":\"warn\",\"caller\":\"a/A.java:1\",\"msg\":\"first\"}");
        log.add("not JSON");
        for (int i = 0; i < 20_000; i++) {
            log.add("{\"level\":\"info\",\"caller\":\"a/A.java:1\",\"index\":" + i + "}");
            log.add("{\"level\":\"debug\",\"caller\":\"a/A.java:1\"}");
        }
        List<String> lines = log.scrubbed();
        assertTrue(lines.getFirst().contains("first") && lines.getLast().contains("19999"));
        assertTrue(lines.size() < 3000, () -> lines.size() + " lines");
    }
}
