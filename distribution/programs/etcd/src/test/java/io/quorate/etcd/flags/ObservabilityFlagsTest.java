package io.quorate.etcd.flags;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.quorate.cli.flag.UsageException;
import io.quorate.engine.server.config.ServerConfig;
import io.quorate.engine.settings.Configuration;
import io.quorate.etcd.logging.FormattedLog;
import io.quorate.server.config.CommandLine;
import io.quorate.server.config.ServerConfigFactory;

import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

import java.util.List;
import java.util.Optional;

class ObservabilityFlagsTest {
    private final FormattedLog log = new FormattedLog();

    @ParameterizedTest
    @CsvSource({
        "--distributed-tracing-address=localhost:4317, distributed-tracing-address",
        "--distributed-tracing-service-name=a, distributed-tracing-service-name",
        "--distributed-tracing-instance-id=a, distributed-tracing-instance-id",
        "--distributed-tracing-address=a:1 --distributed-tracing-sampling-rate=1, distributed-tracing-sampling-rate"
    })
    void tracingFlagsWithoutTheSwitchLogOneWarning(String commandLine, String flag)
            throws UsageException {
        assertTrue(build(commandLine).tracing().isEmpty());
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
        var _ = build(commandLine).tracing();
        assertEquals("", log.text());
    }

    /** Builds a configuration that causes no other warning. */
    private ServerConfig build(String commandLine) throws UsageException {
        String quiet = " --name=a --data-dir=a --listen-client-http-urls=http://127.0.0.1:1";
        Configuration values =
                CommandLine.parse(List.of((commandLine + quiet).split(" "))).values();
        return ServerConfigFactory.build(values, false, Optional.empty(), log.log());
    }
}
