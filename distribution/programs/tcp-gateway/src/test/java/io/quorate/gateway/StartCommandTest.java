package io.quorate.gateway;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.quorate.api.dns.testing.FakeNameServer;
import io.quorate.api.dns.testing.FakeNameServer.Service;
import io.quorate.cli.terminal.Terminal;

import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.InputStream;
import java.net.ServerSocket;
import java.nio.charset.StandardCharsets;
import java.util.List;
import java.util.Map;

/** Tests command lines for which the gateway exits immediately. */
@Timeout(60)
class StartCommandTest {
    private static final String DNS_SERVER_PROPERTY = "dns.server";

    private final ByteArrayOutputStream out = new ByteArrayOutputStream();
    private final ByteArrayOutputStream err = new ByteArrayOutputStream();

    @ParameterizedTest
    @Tag("GT-02")
    @Tag("GT-03")
    @Tag("GT-08")
    @Tag("SD-44")
    @CsvSource(
            delimiter = '|',
            value = {
                "gateway --discovery-srv=example.com | unknown flag: --discovery-srv",
                "gateway start --endpoints=infra0:x | error parsing endpoint"
                        + " \"infra0:x\"; it must be host or host:port",
                "gateway start --listen-addr=127.0.0.1:2379 --endpoints=localhost | SRV or endpoint"
                        + " (localhost:2379->127.0.0.1:2379) should not resolve to the gateway listen"
                        + " addr (127.0.0.1:2379)",
                "gateway start --listen-addr=here | failed to validate listen address: here",
                "gateway start --listen-addr=127.0.0.1:7 --endpoints=localhost:7 | SRV or endpoint"
                        + " (localhost:7->127.0.0.1:7) should not resolve to the gateway listen addr"
                        + " (127.0.0.1:7)",
                "gateway start --endpoints=nowhere.invalid:7 | failed to resolve endpoint host:"
                        + " nowhere.invalid",
                "gateway start --retry-delay=-1s | --retry-delay must not be negative",
                "gateway start --retry-delay=x | invalid argument \"x\" for \"--retry-delay\" flag:"
                        + " time: invalid duration \"x\"; expected a duration with the units ns, us, ms, s, m or h, such as 30s or 1h30m",
            })
    @Tag("SD-43")
    void invalidFlagsAreReported(String commandLine, String message) {
        assertEquals(1, runCommand(commandLine));
        assertTrue(text(err).contains("Error: " + message + "\n"), text(err));
    }

    @Test
    void addressInUseIsReported() throws IOException {
        try (ServerSocket occupiedSocket = new ServerSocket(0)) {
            assertEquals(
                    1,
                    runCommand(
                            "gateway start --listen-addr=127.0.0.1:"
                                    + occupiedSocket.getLocalPort()));
            assertTrue(text(err).contains("Error: listen tcp 127.0.0.1:"), text(err));
        }
    }

    @Test
    @Tag("GT-07")
    void insecureSrvRecordsRequireInsecureDiscovery() throws IOException {
        try (FakeNameServer dns = new FakeNameServer(Map.of())) {
            dns.serve("_etcd-client._tcp.example.com", new Service(0, 0, 7, "localhost"));
            System.setProperty(DNS_SERVER_PROPERTY, "127.0.0.1:" + dns.port());
            String commandLine =
                    "gateway start --discovery-srv=example.com --listen-addr=127.0.0.1:7";
            assertEquals(1, runCommand(commandLine));
            assertTrue(text(err).contains("\"error\":\"is insecure\""), text(err));
            assertTrue(text(err).contains("use --insecure-discovery to accept insecure ones"));
            err.reset();
            // The record is now accepted, and rejected only because it points to the gateway
            // itself.
            assertEquals(1, runCommand(commandLine + " --insecure-discovery"));
            assertTrue(text(err).contains("(localhost:7->127.0.0.1:7)"), text(err));
        } finally {
            System.clearProperty(DNS_SERVER_PROPERTY);
        }
    }

    @Test
    @Tag("GT-01")
    void helpListsEtcdFlagsAndDefaults() {
        assertEquals(0, runCommand("gateway start --help"));
        for (String flag :
                List.of(
                        "--discovery-srv string",
                        "--discovery-srv-name string",
                        "--endpoints strings",
                        "(default [127.0.0.1:2379])",
                        "--insecure-discovery",
                        "--listen-addr string",
                        "(default \"127.0.0.1:23790\")",
                        "--retry-delay duration",
                        "(default 1m0s)",
                        "--trusted-ca-file string")) {
            assertTrue(text(out).contains(flag), flag);
        }
    }

    private int runCommand(String commandLine) {
        Terminal terminal = new Terminal(InputStream.nullInputStream(), out, err);
        return Main.program(terminal, Map.of()).run(List.of(commandLine.split(" ")));
    }

    private static String text(ByteArrayOutputStream bytes) {
        return bytes.toString(StandardCharsets.UTF_8);
    }
}
