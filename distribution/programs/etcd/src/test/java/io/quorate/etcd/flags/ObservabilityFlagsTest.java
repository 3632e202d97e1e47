package io.quorate.etcd.flags;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.quorate.cli.flag.UsageException;
import io.quorate.etcd.logging.CapturedLog;

import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

import java.util.List;

class ObservabilityFlagsTest {
    private final CapturedLog log = new CapturedLog();

    @ParameterizedTest
    @CsvSource({
        "--distributed-tracing-address=localhost:4317, distributed-tracing-address",
        "--distributed-tracing-service-name=a, distributed-tracing-service-name",
        "--distributed-tracing-instance-id=a, distributed-tracing-instance-id",
        "--distributed-tracing-address=a:1 --distributed-tracing-sampling-rate=1, distributed-tracing-sampling-rate"
    })
    void tracingFlagsWithoutTheSwitchLogOneWarning(String commandLine, String flag)
            throws UsageException {
        assertTrue(ObservabilityFlags.tracing(parse(commandLine), log.log()).isEmpty());
        assertEquals(1, log.text().lines().count(), log::text);
        assertTrue(log.containsLine("warn", "add --enable-distributed-tracing", flag), log::text);
    }

    @ParameterizedTest
    @ValueSource(
            strings = {
                "--name=a",
                "--distributed-tracing-instance-id=",
                "--distributed-tracing-address=a:1 --enable-distributed-tracing",
                "--distributed-tracing-address=a:1 --enable-distributed-tracing=false"
            })
    void deliberateConfigurationLogsNothing(String commandLine) throws UsageException {
        var _ = ObservabilityFlags.tracing(parse(commandLine), log.log());
        assertEquals("", log.text());
    }

    private static ParsedFlags parse(String commandLine) throws UsageException {
        return CommandLine.parse(List.of(commandLine.split(" "))).values();
    }
}
