package io.quorate.e2e.http;

import static io.quorate.e2e.http.JsonClient.base64;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.quorate.api.common.JsonReader;
import io.quorate.e2e.framework.Binaries;
import io.quorate.e2e.framework.Cluster;
import io.quorate.e2e.framework.Exec;
import io.quorate.e2e.framework.Member;
import io.quorate.e2e.framework.Members;

import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.MethodOrderer;
import org.junit.jupiter.api.Order;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestMethodOrder;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.openqa.selenium.Keys;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import java.util.stream.Stream;

/**
 * Tests the changes that users can make in the web console, in a real browser. The tests share a
 * cluster of three members with JWT authentication, in which alice can access only {@code /app/}.
 */
@TestMethodOrder(MethodOrderer.OrderAnnotation.class)
@Tag("nightly")
final class ConsoleManagementIT {
    @RegisterExtension static final Members MEMBERS = Members.perClass();

    private static final String PASSWORD = "pw";
    private static final String CONFIRMATION = "[name=confirmation]";
    private static final String PREFIX = "[name=prefix]";

    private static Browser browser;
    private static Cluster cluster;
    private static Path auditLog;

    @BeforeAll
    static void start() throws IOException {
        browser = new Browser(MEMBERS.newDirectory("downloads"));
        Path directory = MEMBERS.newDirectory("files");
        auditLog = directory.resolve("audit.log");
        Path jwtKey = Files.writeString(directory.resolve("jwt.key"), "k".repeat(32));
        // The limit of m1 is lower than the size of the first batch of an import.
        cluster =
                new Cluster(MEMBERS, Binaries.quorate())
                        .withMember("m1", "--audit-log=" + auditLog, "--max-txn-ops=40")
                        .withMember("m2", "--storage-log=xodus", "--storage-state=xodus")
                        .withMember("m3", "--enable-v2=false");
        for (String name : List.of("m1", "m2", "m3")) {
            cluster.member(name)
                    .addFlags(
                            "--bcrypt-cost=4",
                            "--backup-url=" + directory.resolve("backup").toUri(),
                            "--auth-token=jwt,sign-method=HS256,ttl=1h,priv-key=" + jwtKey);
        }
        cluster.start();
        var client = new JsonClient(cluster.member("m1"));
        for (String name : List.of("root", "alice")) {
            client.post("/v3/auth/user/add", "{'name':'%s','password':'%s'}", name, PASSWORD);
        }
        client.post("/v3/auth/role/add", "{'name':'app'}");
        client.post(
                "/v3/auth/role/grant",
                "{'name':'app','perm':{'permType':'READWRITE','key':'%s','range_end':'%s'}}",
                base64("/app/"),
                base64("/app0"));
        client.post("/v3/auth/user/grant", "{'user':'alice','role':'app'}");
        client.post("/v3/auth/user/grant", "{'user':'root','role':'root'}");
        client.post("/v3/auth/enable", "{}");
    }

    @AfterAll
    static void closeBrowser() {
        if (browser != null) browser.close();
    }

    @AfterEach
    void assertNoScriptErrorsOrInjectedMarkup() {
        assertEquals(List.of(), browser.consoleErrors());
        assertEquals(0L, browser.eval("document.querySelectorAll('b, i').length"));
    }

    /** Logs in anew, because each change to users or roles invalidates a JWT. */
    private static JsonClient root() {
        return new JsonClient(cluster.member("m2")).logIn("root", PASSWORD);
    }

    private static Browser openAs(String user, String screen) {
        return openAs(user, cluster.member("m1"), screen);
    }

    private static Browser openAs(String user, Member member, String screen) {
        browser.open("about:blank").open("http://" + member.endpoint() + "/console/#" + screen);
        return logIn(user).awaitText("footer", user);
    }

    private static Browser logIn(String user) {
        return browser.type("[name=user]", user)
                .type("[name=password]", PASSWORD + Keys.ENTER)
                .awaitAbsent(".login");
    }

    /** Confirms the open dialog, and waits until it has closed. */
    private static Browser confirm(String label) {
        return browser.click(label).awaitAbsent("dialog");
    }

    private static void awaitAuditRecord(String... fragments) {
        browser.awaitCondition(
                "the request is in the audit log",
                () -> {
                    try (Stream<String> lines = Files.lines(auditLog)) {
                        return lines.anyMatch(
                                line -> Stream.of(fragments).allMatch(line::contains));
                    } catch (IOException e) {
                        throw new UncheckedIOException(e);
                    }
                });
    }

    @Test
    void clusterScreenShowsVersionBackendPeerUrlMemoryAndBackup() throws IOException {
        String version = "Quorate " + System.getProperty("quorate.version");
        openAs("alice", "cluster");
        for (Map.Entry<String, String> backend :
                Map.of("m1", "file", "m2", "xodus", "m3", "file").entrySet()) {
            Member member = cluster.member(backend.getKey());
            browser.awaitText(
                    "%s %s backend client http://%s peer %s"
                            .formatted(
                                    version,
                                    backend.getValue(),
                                    member.endpoint(),
                                    member.peerUrl()));
        }
        String text = browser.text("main");
        assertTrue(
                text.matches(".*heap: [1-9]\\S* .iB of [1-9]\\S* .iB state \\S+ \\S*B of [1-9].*"),
                text);
        long revision = root().put("/app/backed-up", "v");
        browser.awaitText("up to date Lag less than 1 s Last revision %,d".formatted(revision));
        browser.eval("scrollTo(0, document.body.scrollHeight)");
        browser.screenshot("resources");
    }

    @Test
    void clusterScreenShowsWhyTheWitnessCannotBeUsed() throws IOException {
        Path directory = MEMBERS.newDirectory("witness");
        String[] flags = {
            "--witness-url=" + directory.resolve("share").toUri(),
            "--root-password-file=" + Files.writeString(directory.resolve("root"), PASSWORD),
            "--bcrypt-cost=4"
        };
        var pair = new Cluster(MEMBERS, Binaries.quorate());
        pair.withMember("a", flags).withMember("b", flags).start();

        openAs("root", pair.member("a"), "cluster")
                .awaitText("The witness does not protect the cluster.")
                .awaitText("Witness unprotected The witness cannot be used")
                .awaitText("Last error:");
        Files.createDirectory(directory.resolve("share"));
        browser.awaitText("Witness protected This member and member");
    }

    @Test
    void clusterScreenShowsAutomaticMembership() throws IOException {
        Path directory = MEMBERS.newDirectory("automatic");
        Path desired = Files.writeString(directory.resolve("desired"), "size=1");
        Member member = MEMBERS.create("auto-0", Binaries.quorate()).asClusterMember();
        // The ordinal 0 gives the member's own address.
        member.addFlags(
                "--name=auto-0",
                "--discovery-plugin=auto",
                "--discovery-setting=auto.peer-url="
                        + member.peerUrl().replace("127.0.0.1", "127.0.{ordinal}.1"),
                "--discovery-setting=auto.file=" + desired,
                "--membership-secret-file="
                        + Files.writeString(directory.resolve("secret"), "s".repeat(16)),
                "--root-password-file=" + Files.writeString(directory.resolve("root"), PASSWORD),
                "--bcrypt-cost=4");
        member.start();

        openAs("root", member, "cluster")
                .awaitText("Automatic membership stable Desired size 1 Voting members 1");
        // The alerting rules select this series.
        assertEquals(1, member.metric("quorate_membership_activity", "activity=\"stable\""));

        Files.writeString(desired, "size=3");
        browser.awaitText("waiting for peers Desired size 3 Voting members 1")
                .awaitText("Start all 3 desired members");

        Files.delete(desired);
        browser.awaitText("waiting for configuration Desired size unknown")
                .awaitText("cannot read the desired members");
        browser.open("about:blank");
        member.stop();
    }

    @Test
    void rootManagesUsersRolesAndPermissions() throws IOException {
        String user = "<b>bob</b>";
        String role = "<i>jobs</i>";
        openAs("root", "access").click("New user…").type("[name=account]", user);
        browser.type("[name=newPassword]", "first").type("[name=repeated]", "typo").click("Create");
        browser.awaitText("do not match").type("[name=repeated]", "first");
        confirm("Create").click("New role…").type("[name=account]", role);
        confirm("Create")
                .clickOn("[aria-label='Grant: " + role + "']")
                .type("[name=key]", "/jobs/");
        browser.clickOn("option[value=READWRITE]");
        confirm("Grant")
                .awaitText("read, write /jobs/…")
                .clickOn("[aria-label='Roles: " + user + "']");
        browser.clickOn("[name=role0]");
        confirm("Save")
                .awaitText(user + " " + role)
                .clickOn("[aria-label='Password: " + user + "']");
        browser.type("[name=newPassword]", "second").type("[name=repeated]", "second");
        confirm("Change");
        var anonymous = new JsonClient(cluster.member("m1"));
        anonymous.logIn(user, "second").put("/jobs/a", "1");
        awaitAuditRecord("\"root\"", "RoleGrantPermission");

        browser.clickOn("[aria-label='Grant: " + role + "']")
                .click("Range")
                .type("[name=key]", "x")
                .type("[name=end]", "w");
        browser.click("Grant").awaitText("must sort after").type("[name=end]", "z");
        confirm("Grant").awaitText("read [x, z)").click("Revoke…").awaitText("dialog", "/jobs/…");
        confirm("Revoke");
        assertEquals(
                List.of(Map.of("key", base64("x"), "range_end", base64("z"))),
                root().post("/v3/auth/role/get", "{'role':'%s'}", role).get("perm"));

        browser.clickOn("[aria-label='Roles: " + user + "']")
                .clickOn("[name=role0]")
                .clickOn("[name=role1]");
        confirm("Save").awaitText(user + " app");
        assertEquals(
                List.of("app"),
                root().post("/v3/auth/user/get", "{'name':'%s'}", user).get("roles"));
        browser.clickOn("[aria-label='Delete: role " + role + "']");
        confirm("Delete").clickOn("[aria-label='Delete: user " + user + "']");
        confirm("Delete");
        assertEquals(
                List.of("alice", "root"), root().post("/v3/auth/user/list", "{}").get("users"));
        assertEquals(List.of("app"), root().post("/v3/auth/role/list", "{}").get("roles"));

        // For keys, the JWT is no longer valid.
        browser.click("Keys");
        logIn("root").awaitText(".tree", "/jobs/");
    }

    @Test
    void otherUsersCannotManageAccounts() {
        openAs("alice", "access").awaitText("read, write /app/…");
        assertEquals("Password…", browser.text("main button"));
        assertEquals(
                "etcdserver: permission denied",
                browser.eval(
                        "import('/console/core/api.js').then(api => api.rpc('auth/user/grant', {user: 'alice', role: 'root'})).catch(e => e.message)"));
    }

    @Test
    void loginFormIsUsableWhileADialogIsOpen() {
        openAs("alice", "keys")
                .click("New key…")
                .type("[name=key]", "/app/draft")
                .type("[name=value]", "kept");
        root().post("/v3/auth/user/changepw", "{'name':'alice','password':'%s'}", PASSWORD);
        browser.click("Create");
        logIn("alice").click("Create").awaitText(".value", "kept");
    }

    @Test
    void leaseCanBeGrantedRenewedAndRevoked() {
        root().post("/v3/lease/grant", "{'ID':'-26','TTL':600}");
        root().put("/app/negative", "v", -26);
        openAs("alice", "leases").click("New lease…").type("[name=ttl]", "600").click("Grant");
        String id = browser.awaitText("Granted a lease").text(".command");
        confirm("Close")
                .click("Keys")
                .click("New key…")
                .type("[name=key]", "/app/session")
                .type("[name=value]", "v")
                .type("[name=lease]", id);
        confirm("Create").awaitText("lease " + id).click("Leases & locks");
        browser.clickOn("[aria-label='Renew: " + id + "']")
                .click("Renew")
                .awaitText("now expires in 10 min 0 s");
        confirm("Close")
                .clickOn("[aria-label='Revoke: " + id + "']")
                .awaitText("dialog", "1 key attached /app/session");
        confirm("Revoke");
        assertEquals(Optional.empty(), root().get("/app/session"));
        awaitAuditRecord("\"alice\"", "/console/query/revoke-lease", id);

        browser.clickOn("[aria-label='Revoke: -1a']");
        confirm("Revoke");
        assertEquals(Optional.empty(), root().get("/app/negative"));
    }

    @Test
    void prefixDeleteRemovesOnlyTheCountedKeys() throws IOException {
        JsonClient root = root();
        root.putKeys("/app/cache/entry-%03d", 120, 10);
        root.put("/app/cache0", "after the prefix");
        openAs("alice", "keys").click("Delete prefix…").awaitText("dialog", "Prefix");
        assertEquals("Delete", browser.text("dialog button:disabled"), "the prefix is empty");
        browser.type(PREFIX, "/").awaitText("dialog", "permission denied. Your roles must permit");
        browser.type(PREFIX, "/app/cache/").type(CONFIRMATION, "12").click("Delete 120 keys");
        assertEquals(1L, browser.eval("document.querySelectorAll('dialog input:invalid').length"));
        browser.type(CONFIRMATION, "120").screenshot("delete-prefix");

        root.put("/app/cache/late", "v");
        browser.click("Delete 120 keys")
                .awaitText("nothing was deleted")
                .awaitText("Delete 121 keys");
        assertTrue(root.get("/app/cache/entry-000").isPresent());
        browser.type(CONFIRMATION, "121").click("Delete 121 keys").awaitText("Deleted 121 keys");
        assertEquals(List.of(), keyValues("/app/cache/", "/app/cache0"));
        assertTrue(root.get("/app/cache0").isPresent());
        awaitAuditRecord("\"alice\"", "Txn", "/app/cache/");
    }

    /** Returns the keys, values and leases of a range. */
    private static List<String> keyValues(String from, String to) {
        var response =
                root().post(
                                "/v3/kv/range",
                                "{'key':'%s','range_end':'%s'}",
                                base64(from),
                                base64(to));
        return response.containsKey("kvs") ? keyValues(response) : List.of();
    }

    private static List<String> keyValues(Map<?, ?> response) {
        return ((List<?>) response.get("kvs"))
                .stream()
                        .map(kv -> (Map<?, ?>) kv)
                        .map(kv -> kv.get("key") + " " + kv.get("value") + " " + kv.get("lease"))
                        .toList();
    }

    @Test
    void exportIsAtOneRevisionAndImportRestoresIt() throws IOException {
        JsonClient root = root();
        String allBytes =
                IntStream.range(0, 256).mapToObj(Character::toString).collect(Collectors.joining());
        root.putKeys("/app/data/%04d", 600, 20);
        root.put("/app/data/" + allBytes, allBytes);
        root.post("/v3/lease/grant", "{'ID':'7','TTL':3600}");
        long revision = root.put("/app/data/leased", "v", 7);
        List<String> original = keyValues("/app/data/", "/app/data0");

        openAs("alice", "keys").click("Export…").type(PREFIX, "/app/data/").awaitText("602 keys");
        // Hold back the request for the second page, until one of its keys has changed.
        browser.eval(
                """
                void (fetch = (send => async (url, options) => {
                  if (/"revision":"/.test(options.body)) await new Promise(go => (window.resume = go));
                  return send(url, options);
                })(fetch))\
                """);
        browser.click("Export").awaitText("Read 500 keys");
        root.put("/app/data/0599", "changed");
        browser.eval("resume()");
        browser.awaitText("Exported 602 keys");
        Path file = browser.awaitDownload("keys-" + revision + ".json");
        assertEquals(original, keyValues((Map<?, ?>) JsonReader.parse(Files.readString(file))));

        root.post(
                "/v3/kv/deleterange",
                "{'key':'%s','range_end':'%s'}",
                base64("/app/data/"),
                base64("/app/data/0500"));
        root.post("/v3/lease/revoke", "{'ID':'7'}");
        confirm("Close")
                .click("Import…")
                .upload(file)
                .awaitText("1 key that had a lease")
                .screenshot("import");
        browser.click("Import")
                .awaitText("501 created, 100 already existed, 1 with a lease skipped");
        assertEquals(Optional.of("changed"), root.get("/app/data/0599"));
        assertEquals(Optional.empty(), root.get("/app/data/leased"));

        confirm("Close")
                .click("Import…")
                .upload(file)
                .clickOn("[name=overwrite]")
                .clickOn("[name=leased]");
        browser.click("Import").awaitText("1 created, 601 overwritten, 0 with a lease skipped");
        assertEquals(
                original.stream().map(kv -> kv.replaceFirst(" 7$", " null")).toList(),
                keyValues("/app/data/", "/app/data0"));
    }

    @Test
    void exportOfAllKeysIsExplicitAndBounded() {
        root().put("/other/exported", "v");
        openAs("root", "keys").click("Export…").awaitText("dialog", "Prefix");
        assertEquals("Export", browser.text("dialog button:disabled"), "the prefix is empty");
        browser.clickOn("dialog [type=checkbox]").click("Export").awaitText("Exported");

        // An endless response stands in for a large keyspace.
        confirm("Close").click("Export…").type(PREFIX, "/other/").awaitText("at revision");
        browser.eval(
                "void (fetch = async () => new Response(new ReadableStream({pull: body => body.enqueue(new Uint8Array(1 << 20))})))");
        browser.click("Export").awaitText("would exceed 64 MiB");
    }

    @Test
    void failedImportNamesTheKeyAndWhatWasWritten() throws IOException {
        JsonClient root = root();
        for (String key : List.of("/app/z1", "/app/z2", "/apq/denied", "/apq/next")) {
            root.put(key, "v");
        }
        Exec.Result get =
                cluster.etcdctl("--user=root:" + PASSWORD, "get", "/app/z", "/apr", "-w", "json");
        assertEquals(0, get.exitCode(), get::stderr);
        Exec.Result keysOnly =
                cluster.etcdctl(
                        "--user=root:" + PASSWORD, "get", "/app/z1", "--keys-only", "-w", "json");
        root.post(
                "/v3/kv/deleterange",
                "{'key':'%s','range_end':'%s'}",
                base64("/app/z"),
                base64("/apr"));
        Path directory = MEMBERS.newDirectory("imports");
        Path truncated =
                Files.writeString(
                        directory.resolve("truncated.json"),
                        get.stdout().substring(0, get.stdout().length() - 20));

        openAs("alice", "keys")
                .click("Import…")
                .upload(truncated)
                .awaitText("incomplete or is not JSON");
        assertEquals("Import", browser.text("dialog button:disabled"));
        browser.upload(Files.writeString(directory.resolve("keys-only.json"), keysOnly.stdout()))
                .awaitText("The file has no values");
        assertEquals("Import", browser.text("dialog button:disabled"));
        browser.upload(Files.writeString(directory.resolve("keys.json"), get.stdout()))
                .click("Import");
        browser.awaitText(
                "stopped at /apq/denied: etcdserver: permission denied. Before that key: 2 created, 0 already existed. Not imported: 2 keys.");
        assertEquals(2, keyValues("/app/z", "/apr").size());

        // A rate limit is waited for. Without a response, the outcome of the batch is unknown.
        browser.eval(
                """
                void (fetch = async () => {
                  fetch = () => Promise.reject();
                  return Response.json({message: 'etcdserver: too many requests'}, {status: 429});
                })\
                """);
        browser.click("Import").awaitText("The next 4 keys may or may not have been written");
    }

    @Test
    void replacingValidJsonWithInvalidJsonNeedsConfirmation() throws IOException {
        String key = "/app/settings";
        root().put(key, "text");
        openAs("alice", "keys=" + key)
                .click("Edit")
                .type("textarea", "{\"replicas\": 3}")
                .click("Save");
        browser.awaitText(".value", "replicas")
                .awaitText(".added", "replicas")
                .clickOn(".changes .item:last-child")
                .click("Restore");
        browser.awaitText("dialog", "the new one is not");
        confirm("Cancel").click("Edit").type("textarea", "{\"replicas\": 4,}").click("Save");
        browser.awaitText("The current value is valid JSON, but the new one is not")
                .screenshot("invalid-json");
        assertEquals(Optional.of("{\"replicas\": 3}"), root().get(key));

        // Another edit needs another confirmation.
        browser.type("textarea", "{broken")
                .click("Save")
                .click("Save anyway")
                .awaitText(".value", "{broken");
        assertEquals(Optional.of("{broken"), root().get(key));
    }

    private static String v2(String method, String pathAndQuery) throws Exception {
        var request =
                HttpRequest.newBuilder(
                                URI.create(
                                        "http://"
                                                + cluster.member("m1").endpoint()
                                                + "/v2/keys"
                                                + pathAndQuery))
                        .header("Authorization", "Basic " + base64("root:" + PASSWORD))
                        .method(method, HttpRequest.BodyPublishers.noBody());
        try (var http = HttpClient.newBuilder().version(HttpClient.Version.HTTP_1_1).build()) {
            return http.send(request.build(), HttpResponse.BodyHandlers.ofString()).body();
        }
    }

    @Test
    void v2KeysCanBeBrowsedEditedAndDeleted() throws Exception {
        v2("PUT", "/network/config?value=old&ttl=3600");
        v2("PUT", "/network/subnets/10.1.4.0-24?value=10.0.0.7");
        v2("PUT", "/network/mtu?value=1450");
        openAs("alice", "v2")
                .click("Enter credentials…")
                .type("[name=v2User]", "alice")
                .type("[name=v2Password]", PASSWORD);
        confirm("Continue").awaitText("Insufficient credentials");
        browser.click("Enter credentials…")
                .type("[name=v2User]", "root")
                .type("[name=v2Password]", PASSWORD);
        confirm("Continue").click("network/").awaitText("subnets/").screenshot("v2");

        browser.click("config").click("Edit").type("textarea", "a+b&c=é;");
        v2("PUT", "/network/config?value=concurrent&ttl=3600");
        browser.click("Save")
                .awaitText("nothing was written")
                .click("Overwrite")
                .awaitText(".value", "a+b&c=é;");
        String config = v2("GET", "/network/config");
        assertTrue(config.contains("é;") && config.contains("\"ttl\":3"), config);

        // To the page, a deletion looks like an expiry.
        browser.click("Edit").type("textarea", "late");
        v2("DELETE", "/network/config");
        browser.click("Save")
                .awaitText("This key was to expire")
                .click("Save without expiry")
                .awaitText(".value", "late");

        browser.click("New key…")
                .type("[name=key]", "/network/<b>?#% é")
                .type("[name=value]", "<i>");
        confirm("Create").awaitText("h2", "<b>?#% é").awaitText(".value", "<i>").click("Delete…");
        confirm("Delete")
                .click("subnets/")
                .awaitText("10.0.0.7")
                .click("Delete directory…")
                .type(CONFIRMATION, "delete");
        confirm("Delete").awaitText("mtu");
        String directory = v2("GET", "/network");
        assertFalse(directory.contains("subnets") || directory.contains("?#%"), directory);

        browser.type("[name=path]", "/../members" + Keys.ENTER).awaitText("A path cannot contain");
        openAs("root", cluster.member("m3"), "v2")
                .awaitText("The v2 API is disabled on this member");
    }

    @Test
    @Order(Integer.MAX_VALUE)
    void killedMemberIsUnreachableAndRemovalIsTheLastResort() throws IOException {
        Member killed = cluster.member("m3");
        openAs("root", "cluster").awaitText("3 of 3");
        killed.kill();
        browser.awaitCondition(
                "another member leads", () -> browser.text(".stat").matches("Leader m[12] .*"));
        browser.awaitText("tbody", "unreachable")
                .awaitText("restart it with its data directory")
                .awaitText("permanently lost");
        assertFalse(browser.text("tbody tr:nth-child(3)").contains("follower"));
        assertFalse(browser.text("main").contains("member remove"));
        browser.screenshot("unreachable");

        // Another cluster at its peer URL is not the member. m2 has no cached status.
        Member other =
                MEMBERS.start(
                        "other", Binaries.quorate(), "--listen-peer-urls=" + killed.peerUrl());
        String status = root().post("/console/query/cluster", "{}").toString();
        assertTrue(status.contains("m3 is unreachable"), status);
        other.kill();

        browser.awaitCondition(
                "the suggested command names the member",
                () ->
                        runDisplayedCommand(".note > .command")
                                .stderr()
                                .contains(killed.endpoint() + " is unhealthy"));
        browser.clickOn("summary").awaitText("member remove");
        browser.awaitCondition(
                "the member is removed",
                () -> runDisplayedCommand("details .command").exitCode() == 0);
        browser.awaitText("2 of 2");

        cluster.member("m1").kill();
        browser.awaitText("Last known status").awaitText("tbody tr:nth-child(1)", "unreachable");
    }

    private static Exec.Result runDisplayedCommand(String selector) {
        String arguments =
                browser.text(selector)
                        .replace("etcdctl", "--user=root:" + PASSWORD + " --dial-timeout=2s");
        return cluster.etcdctlAt(cluster.member("m1"), arguments.split(" "));
    }
}
