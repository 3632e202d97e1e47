package io.quorate.api.dns;

import static org.junit.jupiter.api.Assertions.assertTrue;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.quorate.fuzz.FuzzTarget;

import java.util.List;

/** Fuzz target for SRV records in the text form that the JDK's DNS client returns. */
class SrvRecordFuzzTest {
    @FuzzTarget(allowedExceptions = DnsException.class, maxLength = 128)
    void record(byte[] input) throws DnsException {
        SrvRecord srvRecord = SrvRecord.parse(false, new String(input, UTF_8));
        srvRecord.hostName();
        assertTrue(srvRecord.port() >= 0 && srvRecord.port() <= 65_535);
    }

    static List<String> recordSeeds() {
        return List.of("10 5 2380 a.example.com.");
    }
}
