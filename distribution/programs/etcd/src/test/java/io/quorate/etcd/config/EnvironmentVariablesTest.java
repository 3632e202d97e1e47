package io.quorate.etcd.config;

import static io.quorate.engine.settings.ClusteringSettings.INITIAL_CLUSTER_STATE;
import static io.quorate.engine.settings.MemberSettings.HEARTBEAT_INTERVAL;
import static io.quorate.engine.settings.MemberSettings.NAME;
import static io.quorate.engine.settings.MemberSettings.VERSION;
import static io.quorate.engine.settings.PolicySettings.MEMORY_LIMIT;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.quorate.api.common.ConfigException;
import io.quorate.cli.flag.UsageException;
import io.quorate.engine.settings.Configuration;
import io.quorate.etcd.logging.FormattedLog;
import io.quorate.server.config.CommandLine;
import io.quorate.server.config.EnvironmentVariables;
import io.quorate.server.config.EnvironmentVariables.ShadowedVariableException;

import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

import java.time.Duration;
import java.util.List;
import java.util.Map;

class EnvironmentVariablesTest {
    private final FormattedLog log = new FormattedLog();

    @Test
    @Tag("EN-01")
    void variablesSetFlags() throws UsageException {
        assertEquals(
                "ETCD_INITIAL_CLUSTER_STATE",
                EnvironmentVariables.variableName(INITIAL_CLUSTER_STATE));
        Configuration values =
                parseWithEnvironment(Map.of("ETCD_NAME", "a", "ETCD_HEARTBEAT_INTERVAL", "50"));
        assertEquals("a", values.text(NAME));
        assertEquals(Duration.ofMillis(50), values.get(HEARTBEAT_INTERVAL));
        assertTrue(
                log.containsLine(
                        "\"level\":\"info\"",
                        "\"msg\":\"recognized and used environment variable\"",
                        "\"variable-name\":\"ETCD_NAME\",\"variable-value\":\"a\""));
    }

    @Test
    @Tag("EN-02")
    void settingBothFlagAndVariableFails() {
        ShadowedVariableException exception =
                assertThrows(
                        ShadowedVariableException.class,
                        () -> parseWithEnvironment(Map.of("ETCD_NAME", "a"), "--name", "a"));
        assertEquals("ETCD_NAME", exception.variableName);
        assertTrue(
                exception
                        .getMessage()
                        .startsWith(
                                "conflicting environment variable is shadowed by corresponding"
                                        + " command-line flag (either unset environment variable or"
                                        + " disable flag)"));
    }

    @Test
    @Tag("EN-03")
    void unknownVariableLogsWarning() throws UsageException {
        parseWithEnvironment(Map.of("ETCD_FOO", "1", "OTHER", "2"));
        assertTrue(
                log.containsLine(
                        "\"level\":\"warn\"",
                        "\"msg\":\"unrecognized environment variable\"",
                        "\"environment-variable\":\"ETCD_FOO=***\""));
        assertFalse(log.containsLine("OTHER"));
    }

    @Test
    @Tag("EN-04")
    void etcdVersionVariableDoesNotSetVersionFlag() throws UsageException {
        Configuration values = parseWithEnvironment(Map.of("ETCD_VERSION", "3.7.1"));
        assertFalse(values.isSet(VERSION));
        assertTrue(log.containsLine("cannot set special environment variable", "ETCD_VERSION"));
        assertFalse(log.containsLine("unrecognized"));
    }

    @Test
    void emptyVariableIsIgnored() throws UsageException {
        assertFalse(parseWithEnvironment(Map.of("ETCD_NAME", "")).isSet(NAME));
        assertFalse(parseWithEnvironment(Map.of("ETCD_MEMORY_LIMIT", "")).isSet(MEMORY_LIMIT));
    }

    @Test
    void invalidValueErrorIncludesVariableName() {
        ConfigException exception =
                assertThrows(
                        ConfigException.class,
                        () -> parseWithEnvironment(Map.of("ETCD_PRE_VOTE", "maybe")));
        assertEquals(
                "invalid value \"maybe\" for ETCD_PRE_VOTE: parse error; expected true or false",
                exception.getMessage());
    }

    private Configuration parseWithEnvironment(Map<String, String> environment, String... arguments)
            throws UsageException {
        Configuration values = CommandLine.parse(List.of(arguments)).values();
        return EnvironmentVariables.apply(environment, values, log.log());
    }
}
