package io.quorate.e2e.v2;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.quorate.e2e.framework.Binaries;
import io.quorate.e2e.framework.Exec;
import io.quorate.e2e.framework.Member;
import io.quorate.e2e.framework.Members;

import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;

import java.io.IOException;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.nio.charset.StandardCharsets;
import java.util.Base64;
import java.util.List;
import java.util.Map;

/** Imports v2 accounts from etcd 3.4 that are too large to parse in a limit of 256 MiB. */
@Tag("nightly")
final class V2LargeAccountIT {
    private static final String ROLE =
            "{\"role\":\"%s\",\"permissions\":{\"kv\":{\"read\":[%s],\"write\":[]}}}";
    private static final String USER = "{\"user\":\"%s\",\"password\":\"p\",\"roles\":[%s]}";
    private static final String LONG_NAME = '"' + "r".repeat(100_000) + '"';

    @RegisterExtension final Members members = Members.perTest();

    private Member member;

    @Test
    void oversizedAccountsGrantNothingAndRootCanDeleteThem() throws Exception {
        member = members.start("etcd", Binaries.etcd34(), "--enable-v2");
        put("users/root", USER.formatted("root", ""));
        put("users/root", "{\"user\":\"root\",\"grant\":[" + LONG_NAME + "]}");
        put("roles/guest", ROLE.formatted("guest", "\"a\",".repeat(1_700_000) + "\"/*\""));
        put("roles/small", ROLE.formatted("small", "\"/allowed\""));
        put("users/both", USER.formatted("both", "\"guest\",\"small\""));
        put("users/large", USER.formatted("large", "\"small\"," + LONG_NAME));
        put("enable", "");
        importIntoQuorate();

        expect(401, "", "GET", "keys/other", "");
        expect(401, "both", "GET", "keys/other", "");
        expect(404, "both", "GET", "keys/allowed", "");
        expect(401, "large", "GET", "keys/allowed", "");
        assertTrue(member.log().contains("role guest has 6800"), member::diagnostics);
        for (String path : List.of("roles", "roles/guest", "users", "users/both", "users/large")) {
            String error = expect(507, "root", "GET", "auth/" + path, "");
            assertTrue(error.contains("delete it, or raise --memory-limit"), error);
        }
        String revoke = "{\"role\":\"guest\",\"revoke\":{\"kv\":{\"read\":[\"a\"]}}}";
        expect(507, "root", "PUT", "auth/roles/guest", revoke);
        expect(507, "root", "PUT", "auth/users/large", USER.formatted("large", ""));

        expect(200, "root", "DELETE", "auth/roles/guest", "");
        expect(200, "root", "DELETE", "auth/users/large", "");
        member.stop();
        member.start();
        expect(200, "root", "GET", "auth/roles", "");
        expect(200, "root", "GET", "auth/users", "");
        expect(200, "root", "PUT", "auth/users/root", USER.formatted("root", ""));
    }

    private void importIntoQuorate() {
        member.stop();
        String source = member.dataDir().toString();
        member = members.createIn(members.newDirectory("new"), "new", Binaries.quorate());
        Exec.Result result =
                Exec.run(
                        List.of(
                                Binaries.home().resolve("bin/etcdutl").toString(),
                                "snapshot",
                                "restore",
                                source,
                                "--data-dir=" + member.dataDir()),
                        Map.of("QUORATE_JAVA_OPTS", "-XX:MaxRAM=256m"),
                        "");
        assertEquals(0, result.exitCode(), result::stderr);
        member.addFlags("--memory-limit=256MiB").start();
    }

    private void put(String path, String body) throws Exception {
        HttpResponse<String> response = send("", "PUT", "auth/" + path, body);
        assertEquals(2, response.statusCode() / 100, response::body);
    }

    private String expect(int status, String user, String method, String path, String body)
            throws InterruptedException {
        try {
            HttpResponse<String> response = send(user, method, path, body);
            assertEquals(status, response.statusCode(), () -> user + " " + method + " " + path);
            return response.body();
        } catch (IOException e) {
            throw new AssertionError(member.diagnostics(), e);
        }
    }

    private HttpResponse<String> send(String user, String method, String path, String body)
            throws IOException, InterruptedException {
        HttpRequest.Builder request =
                HttpRequest.newBuilder(URI.create("http://" + member.endpoint() + "/v2/" + path))
                        .version(HttpClient.Version.HTTP_1_1)
                        .method(method, HttpRequest.BodyPublishers.ofString(body));
        if (!user.isEmpty()) {
            byte[] credentials = (user + ":p").getBytes(StandardCharsets.UTF_8);
            request.header(
                    "Authorization", "Basic " + Base64.getEncoder().encodeToString(credentials));
        }
        try (HttpClient client = HttpClient.newHttpClient()) {
            return client.send(request.build(), HttpResponse.BodyHandlers.ofString());
        }
    }
}
