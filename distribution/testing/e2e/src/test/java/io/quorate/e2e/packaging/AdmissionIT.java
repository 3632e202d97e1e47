package io.quorate.e2e.packaging;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.quorate.e2e.framework.Binaries;
import io.quorate.e2e.framework.Exec;
import io.quorate.e2e.framework.Member;
import io.quorate.e2e.framework.Members;
import io.quorate.testing.Wait;

import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.MethodOrderer;
import org.junit.jupiter.api.Order;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestMethodOrder;
import org.junit.jupiter.api.extension.RegisterExtension;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Base64;
import java.util.List;
import java.util.Map;
import java.util.stream.Stream;

/** Runs a member with the plugin {@code schema} and the rules from the operator's guide. */
@TestMethodOrder(MethodOrderer.OrderAnnotation.class)
@Tag("ci")
class AdmissionIT {
    @RegisterExtension static final Members MEMBERS = Members.perClass();

    private static final Path BASE = Path.of(System.getProperty("quorate.base", ""));
    private static final HttpClient HTTP =
            HttpClient.newBuilder().version(HttpClient.Version.HTTP_1_1).build();
    private static final String DENIED = "etcdserver: admission denied: plugin ";
    private static final String VALID = "{\"port\":80}";
    private static final String INVALID = "{\"port\":0}";

    private static String guide;
    private static List<String> flags;
    private static Path auditLog;
    private static Member member;

    @BeforeAll
    static void start() throws IOException {
        Path directory = MEMBERS.newDirectory("admission");
        guide = Files.readString(BASE.resolve("docs/operations/admission-control.md"));
        Path rules =
                Files.writeString(
                        directory.resolve("rules.json"),
                        guide.split("```json\n")[1].split("```")[0]);
        String pluginsDir = "--plugins-dir=" + directory.resolve("plugins");
        String plugin = BASE.resolve("distribution/plugins/schema/target/plugin/schema").toString();
        Exec.run(
                        List.of(
                                Binaries.quorate().toString(),
                                "plugins",
                                pluginsDir,
                                "install",
                                plugin),
                        Map.of(),
                        "")
                .output();
        auditLog = directory.resolve("audit.log");
        flags =
                List.of(
                        pluginsDir,
                        "--admission-plugin=schema",
                        "--admission-setting=schema.rules-file=" + rules);
        member =
                create().addFlags(
                                "--audit-log=" + auditLog,
                                "--bcrypt-cost=4",
                                "--memory-limit=256MiB",
                                "--admission-timeout=30s");
        member.start();
    }

    private static Member create() {
        return MEMBERS.create("admission", Binaries.quorate(), flags.toArray(String[]::new));
    }

    private static Exec.Result etcdctl(String commandLine) {
        return member.etcdctl(commandLine.split(" "));
    }

    private static HttpRequest request(String method, String path, String body) {
        return HttpRequest.newBuilder(URI.create("http://" + member.endpoint() + path))
                .headers("X-Quorate-Console", "1", "Sec-Fetch-Site", "same-origin")
                .header(
                        "Content-Type",
                        path.startsWith("/v2")
                                ? "application/x-www-form-urlencoded"
                                : "application/json")
                .method(method, HttpRequest.BodyPublishers.ofString(body))
                .build();
    }

    private static String send(int expectedStatus, String method, String path, String body) {
        var response =
                HTTP.sendAsync(request(method, path, body), HttpResponse.BodyHandlers.ofString())
                        .join();
        assertEquals(expectedStatus, response.statusCode(), response::body);
        return response.body();
    }

    private static void assertDenied(int status, String method, String path, String body) {
        String response = send(status, method, path, body);
        assertTrue(response.contains(DENIED), response);
    }

    private static String base64(String text) {
        return Base64.getEncoder().encodeToString(text.getBytes(UTF_8));
    }

    private static String put(String key, String value) {
        return "{\"key\":\"%s\",\"value\":\"%s\"}".formatted(base64(key), base64(value));
    }

    private static void awaitAuditRecord(String... parts) {
        Wait.until(
                () -> {
                    try (Stream<String> lines = Files.lines(auditLog)) {
                        return lines.anyMatch(line -> Stream.of(parts).allMatch(line::contains));
                    } catch (IOException e) {
                        throw new UncheckedIOException(e);
                    }
                },
                () -> ": audit record " + List.of(parts));
    }

    @Test
    @Order(1)
    void grpcClientGetsTheReasonWithoutRetrying() {
        Exec.Result result = etcdctl("put /config/web " + INVALID);
        String error =
                guide.lines()
                        .map(String::strip)
                        .filter(line -> line.startsWith("Error: "))
                        .findFirst()
                        .orElseThrow();
        result.assertFails(error);
        assertEquals(1, member.metric("quorate_admission_reviews_total", "rejected"));
        awaitAuditRecord("KV/Put", "INVALID_ARGUMENT", "minimum value of 1");
        assertEquals("", etcdctl("get /config/web").stdout());
        etcdctl("put /config/web " + VALID).output();
        etcdctl("put /config/web --ignore-value").output();
    }

    @Test
    void gatewayAndConsoleReviewTheBranchThatIsNotTaken() {
        assertDenied(400, "POST", "/v3/kv/put", put("/config/a", INVALID));
        String txn = "{\"success\":[{\"request_txn\":{\"failure\":[{\"request_put\":%s}]}}]}";
        for (String path : List.of("/v3/kv/txn", "/console/v3/kv/txn")) {
            assertDenied(400, "POST", path, txn.formatted(put("/config/a", INVALID)));
            send(200, "POST", path, txn.formatted(put("/config/a", VALID)));
        }
    }

    @Test
    void locksAndElectionsAreReviewed() {
        String campaign = "{\"name\":\"%s\",\"value\":\"%s\"}";
        String name = base64("/config/election");
        assertDenied(500, "POST", "/v3/lock/lock", campaign.formatted(name, ""));
        assertDenied(
                500, "POST", "/v3/election/campaign", campaign.formatted(name, base64(INVALID)));
        String elected =
                send(200, "POST", "/v3/election/campaign", campaign.formatted(name, base64(VALID)));
        String leader = elected.substring(elected.indexOf("\"leader\""), elected.lastIndexOf('}'));
        assertDenied(
                500,
                "POST",
                "/v3/election/proclaim",
                "{%s,\"value\":\"%s\"}".formatted(leader, base64(INVALID)));
    }

    @Test
    void v2WritesAreReviewed() {
        assertDenied(422, "PUT", "/v2/keys/config/a", "value=" + INVALID);
        assertDenied(422, "PUT", "/v2/keys/%63onfig/a", "value=" + INVALID);
        assertDenied(422, "POST", "/v2/keys/config", "value=" + INVALID);
        awaitAuditRecord("POST /v2/keys", "422", "minimum value of 1");
        send(201, "PUT", "/v2/keys/config/a", "value=" + VALID);
        assertDenied(422, "PUT", "/v2/keys/config/a?prevExist=true", "value=" + INVALID);
        send(200, "PUT", "/v2/keys/config/a", "refresh=true&ttl=60");
        send(200, "DELETE", "/v2/keys/config?recursive=true", "");
    }

    @Test
    void concurrentTokenHeavyValuesDoNotExhaustTheHeap() {
        String body = put("/config/a", "[" + "{},".repeat(20_000) + "{}]");
        Stream.generate(() ->
                        HTTP.sendAsync(
                                request("POST", "/v3/kv/put", body),
                                HttpResponse.BodyHandlers.ofString()))
                .limit(32)
                .toList()
                .forEach(response ->
                        assertTrue(
                                response.join().body().contains("JSON tokens"),
                                response.join()::body));
    }

    @Test
    void noSpaceRunbookWorks() {
        etcdctl("put /config/old " + VALID).output();
        String status = send(200, "POST", "/v3/maintenance/status", "{}");
        String id = status.split("\"member_id\":")[1].split(",")[0];
        send(
                200,
                "POST",
                "/v3/maintenance/alarm",
                "{\"action\":\"ACTIVATE\",\"alarm\":\"NOSPACE\",\"memberID\":" + id + "}");
        etcdctl("put /config/new " + VALID).assertFails("database space exceeded");
        for (String step :
                List.of(
                        "del /config/old",
                        "compaction 2",
                        "defrag",
                        "alarm disarm",
                        "put /config/new " + VALID)) {
            etcdctl(step).output();
        }
    }

    @Test
    void invalidConfigurationFailsTheStartBeforeAnythingIsWritten() {
        Map.of(
                        "--transport=rafthttp",
                                "--admission-plugin cannot be used with --transport=rafthttp",
                        "--admission-setting=schema.rule-file=a", "did you mean")
                .forEach((flag, error) -> {
                    Member invalid = create().addFlags(flag);
                    invalid.launch();
                    assertEquals(1, invalid.awaitExit());
                    assertTrue(invalid.log().contains(error), invalid::diagnostics);
                    assertFalse(Files.exists(invalid.dataDir().resolve("member")));
                });
    }

    @Test
    @Order(Integer.MAX_VALUE)
    void userWithoutPermissionLearnsNothingAboutTheRules() {
        for (String step :
                List.of(
                        "user add root:pw",
                        "user grant-role root root",
                        "user add alice:pw",
                        "auth enable")) {
            etcdctl(step).output();
        }
        double reviews = member.metric("quorate_admission_reviews_total");
        etcdctl("--user=alice:pw put /config/a " + INVALID).assertFails("permission denied");
        etcdctl("--user=alice:pw put /config/a " + VALID).assertFails("permission denied");
        assertEquals(reviews, member.metric("quorate_admission_reviews_total"));
        etcdctl("--user=root:pw put /config/a " + INVALID).assertFails(DENIED);
        awaitAuditRecord("\"user\":\"root\"", DENIED);
    }
}
