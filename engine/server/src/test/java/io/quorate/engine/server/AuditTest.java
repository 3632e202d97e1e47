package io.quorate.engine.server;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.quorate.api.common.MemberUrl;
import io.quorate.api.common.RotatingFile;
import io.quorate.api.http.server.ConfigException;
import io.quorate.engine.node.config.MaintenanceConfig;
import io.quorate.engine.server.config.Admission;
import io.quorate.engine.server.config.ServerConfig;
import io.quorate.engine.server.config.ServerConfig.Addresses;
import io.quorate.engine.server.config.ServerConfig.Audit;
import io.quorate.engine.server.config.ServerConfig.Auth;
import io.quorate.engine.server.config.ServerConfig.Bootstrap;
import io.quorate.engine.server.config.ServerConfig.Cluster;
import io.quorate.engine.server.config.ServerConfig.HostOptions;
import io.quorate.engine.server.config.ServerConfig.Http;
import io.quorate.engine.server.config.ServerConfig.Limits;
import io.quorate.engine.server.config.ServerConfig.Policies;
import io.quorate.engine.server.config.ServerConfig.Raft;
import io.quorate.engine.server.config.ServerConfig.Security;
import io.quorate.engine.server.config.ServerConfig.Storage;

import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

import java.io.IOException;
import java.io.OutputStream;
import java.net.HttpURLConnection;
import java.net.URI;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.TimeUnit;

/** Tests audit logging to a file and to a third-party plugin. */
@Timeout(120)
class AuditTest {
    @TempDir Path directory;

    private ServerConfig config(Path file, Map<String, String> settings) {
        List<MemberUrl> ephemeralPortUrls = MemberUrl.parseList("http://127.0.0.1:0");
        List<MemberUrl> advertisedUrls = MemberUrl.parseList("http://127.0.0.1:2380");
        return new ServerConfig(
                "a",
                directory.resolve("data"),
                Optional.empty(),
                new Addresses(
                        ephemeralPortUrls,
                        ephemeralPortUrls,
                        List.of(),
                        advertisedUrls,
                        advertisedUrls),
                new Bootstrap("a=http://127.0.0.1:2380", false, "t"),
                Raft.DEFAULT,
                Limits.DEFAULT,
                MaintenanceConfig.DEFAULT,
                new Storage("file", "file", Map.of(), Optional.of(directory.resolve("plugins"))),
                Cluster.DEFAULT,
                Http.DEFAULT,
                Security.NONE,
                Auth.DEFAULT,
                HostOptions.DEFAULT,
                new Policies(
                        new Audit(
                                false,
                                Optional.of(file),
                                RotatingFile.RotationConfig.parse("{}"),
                                Optional.of("acme"),
                                settings),
                        List.of(),
                        Admission.NONE,
                        Optional.empty()),
                Optional.empty(),
                List.of());
    }

    @Test
    void fileAndPluginReceiveGatewayAndV2Requests() throws Exception {
        TestPluginBuilder.audit().install(directory.resolve("plugins"), "acme");
        Path file = directory.resolve("audit.log");
        Path pluginOutputFile = directory.resolve("copy");
        try (EtcdServer server =
                EtcdServer.start(config(file, Map.of("file", pluginOutputFile.toString())))) {
            server.ready().get(60, TimeUnit.SECONDS);
            String url = server.clientUrls().getFirst().text();
            assertEquals(
                    200, send("POST", url + "/v3/kv/put", "{\"key\":\"YQ==\",\"value\":\"YQ==\"}"));
            assertEquals(201, send("PUT", url + "/v2/keys/a", "value=1"));
            String addLearnerJson = "{\"peerURLs\":[\"http://127.0.0.1:1\"],\"isLearner\":true}";
            assertEquals(200, send("POST", url + "/v3/cluster/member/add", addLearnerJson));
        }
        List<String> lines = Files.readAllLines(file);
        assertEquals(lines, Files.readAllLines(pluginOutputFile));
        assertEquals(3, lines.size());
        assertTrue(lines.get(2).contains("MemberAdd\",\"targets\":[{\"member\":"), lines.get(2));
        assertTrue(
                lines.get(0)
                        .matches(
                                ".*\"remote\":\"127.0.0.1:\\d+\",\"method\":\"/etcdserverpb.KV/Put\",\"targets\":\\[\\{\"key\":\"a\"}],\"revision\":2,\"code\":\"OK\"}"),
                lines.get(0));
        assertTrue(
                lines.get(1)
                        .matches(
                                ".*\"remote\":\"127.0.0.1:\\d+\",\"method\":\"PUT"
                                        + " /v2/keys\",\"targets\":\\[\\{\"key\":\"/a\"}],\"revision\":\\d+,\"code\":\"201\"}"),
                lines.get(1));
    }

    private static int send(String method, String url, String body) throws IOException {
        var connection = (HttpURLConnection) URI.create(url).toURL().openConnection();
        connection.setRequestMethod(method);
        connection.setDoOutput(true);
        try (OutputStream out = connection.getOutputStream()) {
            out.write(body.getBytes(StandardCharsets.UTF_8));
        }
        return connection.getResponseCode();
    }

    @Test
    void invalidAuditConfigFailsStartBeforeAnyWrite() throws Exception {
        Path file = directory.resolve("audit.log");
        assertTrue(
                startFailureMessage(config(file, Map.of()))
                        .startsWith("unknown audit plugin \"acme\""));
        TestPluginBuilder.audit().install(directory.resolve("plugins"), "acme");
        assertTrue(
                startFailureMessage(config(file, Map.of("topic", "a")))
                        .contains("audit acme has no setting \"topic\""));
        assertFalse(Files.exists(file));
        String message = startFailureMessage(config(directory, Map.of()));
        assertTrue(message.startsWith("cannot write the audit log " + directory), message);
        assertFalse(Files.exists(directory.resolve("data/member")));
    }

    private static String startFailureMessage(ServerConfig config) {
        return assertThrows(ConfigException.class, () -> EtcdServer.start(config).close())
                .getMessage();
    }
}
