package io.quorate.engine.server;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.quorate.api.listener.ConfigException;
import io.quorate.api.text.MemberUrl;
import io.quorate.api.text.RotatingFile;
import io.quorate.engine.node.Upkeep;
import io.quorate.engine.server.ServerConfig.Addresses;
import io.quorate.engine.server.ServerConfig.Audit;
import io.quorate.engine.server.ServerConfig.Auth;
import io.quorate.engine.server.ServerConfig.Bootstrap;
import io.quorate.engine.server.ServerConfig.Calls;
import io.quorate.engine.server.ServerConfig.Cluster;
import io.quorate.engine.server.ServerConfig.Limits;
import io.quorate.engine.server.ServerConfig.Machine;
import io.quorate.engine.server.ServerConfig.Raft;
import io.quorate.engine.server.ServerConfig.Security;
import io.quorate.engine.server.ServerConfig.Storage;
import io.quorate.engine.server.ServerConfig.Web;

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

/** The audit log of a member, in a file and with a vendor's plugin. */
@Timeout(120)
class AuditTest {
    @TempDir Path directory;

    private ServerConfig config(Path file, Map<String, String> settings) {
        List<MemberUrl> anyPort = MemberUrl.parseList("http://127.0.0.1:0");
        List<MemberUrl> advertised = MemberUrl.parseList("http://127.0.0.1:2380");
        return new ServerConfig(
                "a",
                directory.resolve("data"),
                Optional.empty(),
                new Addresses(anyPort, anyPort, List.of(), advertised, advertised),
                new Bootstrap("a=http://127.0.0.1:2380", false, "t"),
                Raft.DEFAULT,
                Limits.DEFAULT,
                Upkeep.DEFAULT,
                new Storage("file", "file", Map.of(), Optional.of(directory.resolve("plugins"))),
                Cluster.DEFAULT,
                Web.ANYBODY,
                Security.NONE,
                Auth.DEFAULT,
                Machine.DEFAULT,
                new Calls(
                        new Audit(
                                false,
                                Optional.of(file),
                                RotatingFile.Rules.parse("{}"),
                                Optional.of("acme"),
                                settings),
                        List.of()),
                List.of());
    }

    @Test
    void fileAndPluginAreToldOfCallsByJsonAndByV2() throws Exception {
        VendorPlugin.audit().install(directory.resolve("plugins"), "acme");
        Path file = directory.resolve("audit.log");
        Path copy = directory.resolve("copy");
        try (EtcdServer server = EtcdServer.start(config(file, Map.of("file", copy.toString())))) {
            server.ready().get(60, TimeUnit.SECONDS);
            String url = server.clientUrls().getFirst().text();
            assertEquals(
                    200, send("POST", url + "/v3/kv/put", "{\"key\":\"YQ==\",\"value\":\"YQ==\"}"));
            assertEquals(201, send("PUT", url + "/v2/keys/a", "value=1"));
            String learner = "{\"peerURLs\":[\"http://127.0.0.1:1\"],\"isLearner\":true}";
            assertEquals(200, send("POST", url + "/v3/cluster/member/add", learner));
        }
        List<String> lines = Files.readAllLines(file);
        assertEquals(lines, Files.readAllLines(copy));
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
                                ".*\"remote\":\"127.0.0.1:\\d+\",\"method\":\"PUT /v2/keys\",\"targets\":\\[\\{\"key\":\"/a\"}],\"revision\":\\d+,\"code\":\"201\"}"),
                lines.get(1));
    }

    private static int send(String method, String url, String body) throws IOException {
        var call = (HttpURLConnection) URI.create(url).toURL().openConnection();
        call.setRequestMethod(method);
        call.setDoOutput(true);
        try (OutputStream out = call.getOutputStream()) {
            out.write(body.getBytes(StandardCharsets.UTF_8));
        }
        return call.getResponseCode();
    }

    @Test
    void whatCannotBeOpenedEndsTheStartBeforeAnythingIsWritten() throws Exception {
        Path file = directory.resolve("audit.log");
        assertTrue(refused(config(file, Map.of())).startsWith("no audit \"acme\""));
        VendorPlugin.audit().install(directory.resolve("plugins"), "acme");
        assertTrue(
                refused(config(file, Map.of("topic", "a")))
                        .contains("audit acme has no setting \"topic\""));
        assertFalse(Files.exists(file));
        String said = refused(config(directory, Map.of()));
        assertTrue(said.startsWith("cannot write the audit log " + directory), said);
        assertFalse(Files.exists(directory.resolve("data/member")));
    }

    private static String refused(ServerConfig config) {
        return assertThrows(ConfigException.class, () -> EtcdServer.start(config).close())
                .getMessage();
    }
}
