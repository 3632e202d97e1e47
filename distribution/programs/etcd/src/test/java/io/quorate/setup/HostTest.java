package io.quorate.setup;

import static io.quorate.engine.settings.ClusteringSettings.AUTO_COMPACTION_RETENTION;
import static io.quorate.engine.settings.MemberSettings.NAME;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.quorate.api.common.ConfigException;
import io.quorate.api.tls.CertificateAuthority;

import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

import java.io.IOException;
import java.net.InetAddress;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Instant;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.stream.Stream;

class HostTest {
    @TempDir private Path directory;

    @ParameterizedTest
    @ValueSource(
            strings = {
                "ETCD_NAME=a",
                "\uFEFFETCD_INITIAL_CLUSTER=\"a=http://a:2380\"\r\n",
                " ETCD_CONFIG_FILE = '/etc/etcd.yml' "
            })
    void configurationOfAnotherMemberIsRefused(String text) throws IOException {
        Files.writeString(directory.resolve("etcd.conf"), text);
        assertTrue(
                assertThrows(ConfigException.class, this::open)
                        .getMessage()
                        .contains("configures another member"));
    }

    @Test
    void dataOfAnotherMemberIsRefused() throws IOException {
        Files.createFile(
                Files.createDirectories(directory.resolve("data/member/snap")).resolve("db"));
        assertTrue(
                assertThrows(ConfigException.class, this::open)
                        .getMessage()
                        .contains("data of another member"));
    }

    @Test
    void unfinishedJoinAdoptsNoData() throws Exception {
        try (Host host = open()) {
            host.configure(HostAddress.of("127.0.0.1", 1, 2));
            host.prepare(CertificateAuthority.create(Instant.now()), "secret");
        }
        assertTrue(open().isJoining());
        dataOfAnotherMemberIsRefused();
    }

    @Test
    void otherSettingsAreKept() throws Exception {
        Files.writeString(
                directory.resolve("etcd.conf"),
                "#ETCD_NAME=a\nETCD_NAME=\nETCD_AUTO_COMPACTION_RETENTION=8h\n");
        try (Host host = open()) {
            host.configure(HostAddress.of("127.0.0.1", 1, 2));
            host.prepare(CertificateAuthority.create(Instant.now()), "secret");
            host.commit();
        }
        try (Host host = open()) {
            assertTrue(host.isComplete());
            assertEquals("8h", host.variable(AUTO_COMPACTION_RETENTION));
            assertEquals("127.0.0.1-2", host.variable(NAME));
        }
    }

    @ParameterizedTest
    @CsvSource({"10.0.0.1, 10.0.0.1", "fd00::1 10.0.0.1, 10.0.0.1", "fd00::1, fd00:0:0:0:0:0:0:1"})
    void onlySensibleAddressIsChosen(String addresses, String chosen) {
        assertEquals(
                chosen,
                HostAddress.only(
                        Stream.of(addresses.split(" ")).map(InetAddress::ofLiteral).toList()));
    }

    @Test
    void severalAddressesAreListed() {
        var addresses =
                List.of(InetAddress.ofLiteral("10.0.0.1"), InetAddress.ofLiteral("172.17.0.1"));
        String message =
                assertThrows(ConfigException.class, () -> HostAddress.only(addresses)).getMessage();
        assertTrue(message.contains("10.0.0.1, 172.17.0.1"), message);
    }

    @ParameterizedTest
    @CsvSource({
        "a, a:2380",
        "a:7, a:7",
        "https://a:7/, a:7",
        "fd00::1, [fd00::1]:2380",
        "[fd00::1], [fd00::1]:2380",
        "[fd00::1]:7, [fd00::1]:7"
    })
    void memberIsGivenWithOrWithoutItsPort(String text, String hostPort) {
        assertEquals(hostPort, SetupCommands.parseMember(text).hostPort());
    }

    private Host open() throws IOException {
        return new Host(directory.resolve("home"), Optional.of(directory), Map.of());
    }
}
