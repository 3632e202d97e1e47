package io.quorate.engine.server;

import static io.quorate.engine.settings.PluginSettings.PLUGINS_DIR;
import static io.quorate.engine.settings.PolicySettings.AUDIT_LOG;
import static io.quorate.engine.settings.PolicySettings.AUDIT_PLUGIN;
import static io.quorate.engine.settings.PolicySettings.AUDIT_SETTING;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.quorate.api.common.ConfigException;
import io.quorate.engine.server.config.ServerConfig;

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

/** Tests audit logging to a file and to a third-party plugin. */
@Timeout(120)
class AuditTest {
    @TempDir Path directory;

    private ServerConfig config(Path file, Map<String, String> settings) {
        return TestConfigs.withOptions(
                        TestConfigs.singleMember(directory.resolve("data"), "file"),
                        AUDIT_SETTING,
                        "acme",
                        settings)
                .with(PLUGINS_DIR, directory.resolve("plugins"))
                .with(AUDIT_LOG, file)
                .with(AUDIT_PLUGIN, "acme");
    }

    @Test
    void fileAndPluginReceiveGatewayAndV2Requests() throws Exception {
        TestPluginBuilder.audit().install(directory.resolve("plugins"), "acme");
        Path file = directory.resolve("audit.log");
        Path pluginOutputFile = directory.resolve("copy");
        try (var server =
                new LiveMember(config(file, Map.of("file", pluginOutputFile.toString())))) {
            String url = server.clientUrl().text();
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
