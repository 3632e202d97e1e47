package io.quorate.e2e.http;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.quorate.e2e.framework.Binaries;
import io.quorate.e2e.framework.Exec;
import io.quorate.e2e.framework.Member;
import io.quorate.e2e.framework.Members;
import io.quorate.e2e.framework.SupportArchives;

import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.MethodOrderer;
import org.junit.jupiter.api.Order;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestMethodOrder;
import org.junit.jupiter.api.condition.EnabledIfSystemProperty;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.openqa.selenium.Keys;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.stream.Stream;

/** Tests the web console in a real browser. The tests share one member and one browser tab. */
@TestMethodOrder(MethodOrderer.OrderAnnotation.class)
@Tag("nightly")
final class ConsoleIT {
    @RegisterExtension static final Members MEMBERS = Members.perClass();

    /** The long variant uses a million keys. */
    private static final int KEY_COUNT = Integer.getInteger("quorate.console.keys", 1500);

    private static final String SEARCH_INPUT = "input[type=search]";
    private static final String SECRET = "not-for-support";

    private static Member member;
    private static JsonClient jsonClient;
    private static Browser browser;
    private static Path auditLog;

    @BeforeAll
    static void start() {
        browser = new Browser(MEMBERS.newDirectory("downloads"));
        auditLog = MEMBERS.newDirectory("audit").resolve("audit.log");
        member =
                MEMBERS.start(
                        "console",
                        Binaries.quorate(),
                        "--bcrypt-cost=4",
                        "--audit-log=" + auditLog,
                        "--initial-cluster-token=" + SECRET,
                        "--discovery-password=" + SECRET);
        jsonClient = new JsonClient(member);
        jsonClient.putKeys("/devices/sensor-%07d", KEY_COUNT, 60);
        jsonClient.putKeys("/registry/pods/shop/cart-%03d", 96, 1800);
        jsonClient.putKeys("/registry/events/shop/e%03d", 240, 300);
        jsonClient.putKeys("/services/checkout/10.0.3.%d", 120, 500);
        jsonClient.putKeys("/jobs/%04d", 310, 120);
        jsonClient.putKeys("/certificates/host-%d", 14, 2100);
    }

    @AfterAll
    static void closeBrowser() {
        if (browser != null) browser.close();
    }

    @AfterEach
    void assertNoScriptErrors() {
        assertEquals(List.of(), browser.consoleErrors());
    }

    private static Browser open(String screen) {
        return browser.open("http://" + member.endpoint() + "/console/#" + screen);
    }

    /** Opens a screen without state left over from an earlier test. */
    private static Browser openWithCleanState(String screen) {
        open("cluster").awaitText("h1", "Cluster");
        return open(screen);
    }

    private static Exec.Result etcdctl(String commandLine) {
        return member.etcdctl(commandLine.split(" "));
    }

    private static void runEtcdctlCommands(String... commands) {
        for (String commandLine : commands) {
            etcdctl(commandLine).output();
        }
    }

    @Test
    @Order(1)
    void allScreensFitPhoneWidthAndLoadUnder150Kilobytes() throws IOException {
        browser.resize(390, 800);
        try {
            browser.open("http://" + member.endpoint() + "/console")
                    .awaitText("Healthy")
                    .awaitText("started without --backup-url")
                    .screenshot("phone");
            List<String> screens =
                    List.of(
                            "/devices/",
                            "No keys to show",
                            "live",
                            "/registry/",
                            "No leases",
                            "No users",
                            "Snapshot…",
                            "xodus",
                            "Healthy");
            for (int i = 0; i < screens.size(); i++) {
                browser.press("234567891".substring(i, i + 1)).awaitText("main", screens.get(i));
                assertEquals(
                        390L, browser.eval("document.documentElement.scrollWidth"), screens.get(i));
            }
        } finally {
            browser.useDesktopSize();
        }
        long bytes =
                (Long)
                        browser.eval(
                                "performance.getEntries().filter(e => e.initiatorType !== 'fetch')"
                                        + ".reduce((sum, e) => sum + (e.transferSize ?? 0), 0)");
        System.out.println("console: " + bytes + " bytes over the wire");
        assertTrue(bytes > 30_000 && bytes < 150_000, bytes + " bytes");
    }

    @Test
    void keyTreeSupportsKeyboardNavigationAndServerSideSearch() {
        jsonClient.put("/services/mail", "relay=smtp.Example.org");
        openWithCleanState("keys")
                .awaitText(".tree", String.format(Locale.ROOT, "/devices/ %,d", KEY_COUNT))
                .press("/");
        browser.awaitCondition(
                "the prefix has the focus",
                () -> browser.press(Keys.DOWN).text(":focus").startsWith("/devices/"));
        browser.press(Keys.RIGHT).awaitText(".tree", "sensor-0000000");
        assertFalse(browser.text(".tree").contains("sensor-0000100"));
        browser.press(Keys.DOWN, Keys.ENTER).awaitText(".value", "vvv");
        browser.click("Show more").awaitText(".tree", "sensor-0000100");

        browser.type(SEARCH_INPUT, "SOR-%07d".formatted(KEY_COUNT - 1));
        searchUntilComplete("1 result in");
        browser.type(SEARCH_INPUT, "example.org");
        searchUntilComplete("0 results in");
        browser.click("Keys and values");
        searchUntilComplete("relay=smtp.Example.org");
    }

    private static void searchUntilComplete(String expected) {
        browser.awaitCondition(
                expected,
                () -> {
                    String text = browser.text(".tree");
                    if (text.contains("Continue search")) browser.click("Continue search");
                    return text.contains(expected)
                            && !text.matches(".*(Searching|Continue search).*");
                });
    }

    @Test
    void oldRevisionCanBeDiffedAndRestoredAfterDeletion() throws IOException {
        String key = "/app/config/checkout";
        String json =
                "{\"replicas\":%d,\"currency\":\"EUR\",\"account\":9007199254740993,"
                        + "\"retry\":{\"attempts\":%d,\"jitter\":true}}";
        for (String name : List.of("config/cart", "config/search", "flags/beta")) {
            jsonClient.put("/app/" + name, "{}");
        }
        jsonClient.put(key, json.formatted(2, 3));
        long goodRevision = jsonClient.put(key, json.formatted(4, 5));
        jsonClient.put(key, json.formatted(0, 5));
        String revision = String.format(Locale.ROOT, "%,d", goodRevision);

        openWithCleanState("keys=" + key).awaitText(".value", "\"account\": 9007199254740993");
        browser.click(revision).awaitText(".removed", "\"replicas\": 2, \"attempts\": 3");
        browser.awaitText(".added", "\"replicas\": 4, \"attempts\": 5")
                .awaitText(".tree", "cart")
                .screenshot("keys");
        browser.click("Delete…")
                .awaitText("dialog", "This deletes")
                .click("Delete")
                .awaitText("does not exist at the current revision");
        assertEquals(Optional.empty(), jsonClient.get(key));

        browser.awaitText(".changes", "deleted")
                .click(revision)
                .click("Restore")
                .awaitText(".value", "\"replicas\": 4");
        assertEquals(Optional.of(json.formatted(4, 5)), jsonClient.get(key));
    }

    @Test
    void editDetectsConcurrentModification() {
        openWithCleanState("keys")
                .click("New key…")
                .type("[name=key]", "/app/motd")
                .type("[name=value]", "first");
        browser.click("Create")
                .awaitText(".value", "first")
                .click("Edit")
                .type("textarea", "local edit");
        jsonClient.put("/app/motd", "remote edit");
        browser.click("Save")
                .awaitText("nothing was written")
                .awaitText("form .removed", "remote edit");
        assertEquals(Optional.of("remote edit"), jsonClient.get("/app/motd"));

        browser.click("Overwrite").awaitText(".value", "local edit");
        assertEquals(Optional.of("local edit"), jsonClient.get("/app/motd"));
    }

    @Test
    void keysAndValuesAreNeverRenderedAsMarkup() {
        jsonClient.put("/app/odd/<b>\u00ff", "<i>slanted</i>");
        openWithCleanState("keys=/app/odd/%3cb%3e%ff")
                .awaitText("h2", "<b>\\xff")
                .awaitText(".value", "<i>slanted</i>");
        assertEquals(
                "TypeError",
                browser.eval(
                        "Promise.try(() => document.body.innerHTML = '<b>').catch(e => e.name)"));
        assertTrue(browser.consoleErrors().toString().contains("TrustedHTML"));
        browser.awaitText(".tree", "<b>").awaitText(".added", "<i>");
        assertEquals(0L, browser.eval("document.querySelectorAll('b, i').length"));
        browser.click("Hex").awaitText(".value", "3c 69 3e");

        String encodedConfigMap =
                protobufField(1, protobufField(1, "dns"))
                        + protobufField(2, protobufField(1, "zone") + protobufField(2, "local"));
        jsonClient.put(
                "/registry/dns",
                "k8s\0"
                        + protobufField(1, protobufField(1, "v1") + protobufField(2, "ConfigMap"))
                        + protobufField(2, encodedConfigMap));
        open("keys=/registry/dns")
                .awaitText(
                        ".value",
                        "\"ConfigMap\", \"metadata\": { \"name\": \"dns\" }, \"data\": { \"zone\":"
                                + " \"local\" }");
    }

    /** Encodes a short length-delimited protobuf field. */
    private static String protobufField(int number, String bytes) {
        return "" + (char) (number << 3 | 2) + (char) bytes.length() + bytes;
    }

    @Test
    void pausedWatchIsCanceledAndResumesWithoutGaps() throws IOException {
        openWithCleanState("watch=/jobs/").awaitText(".badge", "live");
        for (int i = 0; i < 9; i++) {
            jsonClient.put("/jobs/000" + i, "{\"state\":\"running\",\"worker\":" + i % 3 + "}");
        }
        browser.awaitText("9 changes").click("Pause");
        browser.awaitCondition(
                "the watch is canceled",
                () -> member.metric("etcd_debugging_mvcc_watcher_total") == 0);
        jsonClient.put("/app/elsewhere", "x");
        runEtcdctlCommands("del /jobs/0003");
        jsonClient.put("/jobs/0004", "{\"state\":\"failed\"}");
        browser.click("Resume")
                .awaitText("11 changes")
                .awaitText("delete /jobs/0003")
                .screenshot("watch");
        browser.type(SEARCH_INPUT, "FAILED")
                .awaitCondition(
                        "the filter is applied", () -> !browser.text("tbody").contains("running"))
                .awaitText("tbody", "/jobs/0004");
    }

    @Test
    void prefixTreemapShowsSizeAndActivityAndDrillsDown() throws IOException {
        openWithCleanState("prefixes").awaitText("tbody", "/registry/").screenshot("prefixes");
        open("prefixes=/registry/").awaitText("tr:first-child", "pods/ 96 keys 171 KiB");
        browser.click("Writes")
                .awaitText("tr:first-child", "events/ 240 changes")
                .click("pods/")
                .awaitText(".treemap", "shop/");
    }

    @Test
    void locksAndElectionsShowHolderAndWaiters() throws IOException {
        long holderLeaseId = 0x694d9b2f51c07a09L;
        for (int i = 0; i < 3; i++) {
            // The holder has the highest lease ID, so queue order differs from key order.
            long lease = holderLeaseId - i;
            jsonClient.post("/v3/lease/grant", "{'ID':'%d','TTL':%d}", lease, 900 * (i + 1));
            jsonClient.put("/locks/migration/%x".formatted(lease), "", lease);
            jsonClient.put("/elections/scheduler/%x".formatted(lease), "scheduler-" + i, lease);
        }
        openWithCleanState("leases")
                .awaitText("holder lease %x".formatted(holderLeaseId))
                .awaitText("leader scheduler-0")
                .awaitText("waiting scheduler-1")
                .awaitText("15 min 0 s")
                .screenshot("leases");
        assertTrue(
                browser.text("h1, h2").matches("Leases & locks .* Leases"),
                "cards keep their order");
        runEtcdctlCommands("lease revoke %x".formatted(holderLeaseId));
        browser.awaitText("leader scheduler-1");
    }

    @Test
    void crossOriginPageCannotReadOrWrite() {
        String otherOrigin = "http://other-origin.test:" + member.clientPort();
        String put = "{\"success\":[{\"request_put\":{\"key\":\"eA==\",\"value\":\"eA==\"}}]}";
        String fetchTemplate =
                "fetch('http://"
                        + member.endpoint()
                        + "%s', {method: 'POST', body: '%s', %s}).then(r => r.status, () => 'kept"
                        + " out')";
        String consoleHeader = "headers: {'X-Quorate-Console': '1'}";
        browser.open(otherOrigin + "/version");
        // The page can reach the member, but by default --cors allows no origin.
        assertEquals(403L, browser.eval(fetchTemplate.formatted("/v3/kv/txn", put, "")));
        browser.eval(fetchTemplate.formatted("/v3/kv/txn", put, "mode: 'no-cors'"));
        // DNS rebinding: a host name that resolves to the member does not count as its origin.
        assertEquals(
                403L,
                browser.eval(
                        "fetch('/v3/kv/txn', {method: 'POST', body: '%s'}).then(r => r.status)"
                                .formatted(put)));
        assertEquals(
                "kept out",
                browser.eval(
                        fetchTemplate.formatted("/console/query/children", "{}", consoleHeader)));
        assertEquals(
                "kept out",
                browser.eval(fetchTemplate.formatted("/console/v3/kv/txn", put, consoleHeader)));
        browser.eval(fetchTemplate.formatted("/console/v3/kv/txn", put, "mode: 'no-cors'"));
        assertEquals(Optional.empty(), jsonClient.get("x"));
        browser.open(otherOrigin + "/console/").awaitText("--host-whitelist");
        assertTrue(browser.consoleErrors().toString().contains("CORS"));
    }

    @Test
    void supportArchiveContainsSettingsButNoSecrets() throws IOException {
        openWithCleanState("support")
                .awaitText("--bcrypt-cost 4")
                .click("Download support archive");
        String archive = SupportArchives.read(browser.awaitDownload("support.zip")).toString();
        assertTrue(
                archive.contains("--discovery-password=***") && archive.contains("xodus"), archive);
        assertFalse(archive.contains(SECRET));
        // Keep local paths out of the documentation's screenshot.
        browser.eval(
                "document.querySelectorAll('code.wrap').forEach("
                        + "e => e.firstChild.data = e.innerText.replace(/^\\/.*\\//, '…/'))");
        browser.screenshot("support");
    }

    @Test
    @Order(Order.DEFAULT + 1)
    void userSeesOnlyWhatRolesPermit() throws IOException {
        runEtcdctlCommands(
                "user add root:r",
                "user grant-role root root",
                "user add alice:a",
                "role add operators",
                "role grant-permission operators read /jobs/ --prefix",
                "role grant-permission operators readwrite /app/ --prefix",
                "user grant-role alice operators");
        openWithCleanState("cluster");
        runEtcdctlCommands("auth enable");
        try {
            browser.awaitText("Log in to").screenshot("login");
            logIn("alice", "wrong").awaitText("authentication failed");
            logIn("alice", "a").awaitText("footer", "alice");
            open("keys=/jobs/0100").awaitText(".changes", "created").awaitText(".tree", "/jobs/");
            for (String hiddenText : List.of("/devices/", "Maintenance", "Edit")) {
                assertFalse(browser.text("body").contains(hiddenText), hiddenText);
            }
            assertEquals(
                    "00",
                    browser.eval("document.cookie + localStorage.length + sessionStorage.length"));
            open("keys=/certificates/host-1").awaitText("permission denied");
            browser.awaitCondition(
                    "the request is in the audit log",
                    () -> isAudited("alice", "/console/query/history", "host-1"));

            browser.click("Log out");
            logIn("root", "r").click("Users & roles").type("[aria-label=Key]", "/jobs/0100");
            browser.awaitText("alice can read this key (granted by operators)")
                    .awaitText("alice cannot write")
                    .screenshot("access");
        } finally {
            runEtcdctlCommands("--user=root:r auth disable");
            browser.reload();
        }
    }

    private static Browser logIn(String user, String password) {
        return browser.type("[name=user]", user).type("[name=password]", password + Keys.ENTER);
    }

    private static boolean isAudited(String... fragments) {
        try (Stream<String> lines = Files.lines(auditLog)) {
            return lines.anyMatch(line -> Stream.of(fragments).allMatch(line::contains));
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    @Test
    @Order(Order.DEFAULT + 2)
    void maintenanceActionsRequireConfirmation() throws IOException {
        openWithCleanState("maintenance").click("Compaction…").type("dialog input", "12");
        browser.awaitText("discards all history before revision 12").screenshot("maintenance");
        runEtcdctlCommands("get x --rev=11");
        browser.click("Compact").awaitText("was compacted").click("Close");
        assertTrue(etcdctl("get x --rev=11").stderr().contains("compacted"));

        browser.click("Defragmentation…")
                .click("Defragment")
                .awaitText("size changed from")
                .click("Close");
        assertEquals(1, member.metric("etcd_disk_backend_defrag_duration_seconds_count"));

        browser.click("Snapshot…")
                .click("Download")
                .awaitText("The snapshot is complete")
                .click("Close");
        Exec.run(
                        List.of(
                                Binaries.etcdutl37().toString(),
                                "snapshot",
                                "restore",
                                browser.awaitDownload(".db").toString(),
                                "--data-dir=" + MEMBERS.newDirectory("restored")),
                        Map.of(),
                        "")
                .output();
    }

    /** Runs last, because it leaves the cluster without a quorum. */
    @Test
    @Order(Integer.MAX_VALUE)
    void displayedCommandsAddAndPromoteMember() throws IOException {
        Member secondMember = MEMBERS.create("second", Binaries.quorate()).asClusterMember();
        openWithCleanState("maintenance")
                .click("Add a member…")
                .type("[name=member]", "m2")
                .type("[name=url]", secondMember.peerUrl());
        String flags = browser.click("Add").awaitText("The member was added").text(".command");
        browser.click("Close").click("Cluster").awaitText("has not started");
        secondMember.addFlags(flags.replace("'", "").split(" \\\\ ")).start();
        String promoteCommand =
                browser.awaitText("m2 is a learner that has caught up")
                        .text(".command")
                        .replace("etcdctl ", "");
        browser.awaitCondition(promoteCommand, () -> etcdctl(promoteCommand).exitCode() == 0)
                .awaitText("Healthy")
                .awaitText("tr:nth-child(2)", "follower");

        long minPointCount = chartPointCount() + (Browser.TAKE_SCREENSHOTS ? 25 : 1);
        browser.awaitCondition(
                "the charts update",
                () -> {
                    for (int i = 0; i < 10; i++) {
                        jsonClient.put("/jobs/0001", jsonClient.get("/jobs/0002").orElseThrow());
                    }
                    // The readings are puts, reads, watchers and three latencies.
                    return chartPointCount() >= minPointCount
                            && browser.text(".chart-value")
                                    .matches("([1-9]\\S*/s ){2}0( \\S+ ms){3}");
                });
        browser.screenshot("cluster");

        browser.click("Maintenance")
                .click("Transfer leadership…")
                .click("Transfer")
                .awaitText("m2 is now the leader");
        browser.click("Close").click("Cluster").awaitText("tr:nth-child(2)", "leader");
        secondMember.kill();
        browser.awaitText("m2 is unreachable")
                .awaitText("This member has no leader")
                .screenshot("warnings");
        open("keys=/jobs/0100").awaitText(".value", "vvv");
    }

    private static long chartPointCount() {
        return (Long) browser.eval("+document.querySelector('.chart').dataset.points");
    }

    /** Prints the measurements for {@code docs/operations/console.md} without asserting on them. */
    @Test
    @Order(Order.DEFAULT + 1)
    @EnabledIfSystemProperty(named = "quorate.console.keys", matches = ".+")
    void measurePutLatencyDuringConcurrentSearches() throws Exception {
        for (int i = 0; i < 5; i++) {
            open("cluster").reload().awaitText("Healthy");
            String largestContentfulPaint =
                    "new Promise(done => new PerformanceObserver("
                            + "all => done(all.getEntries().at(-1).startTime))"
                            + ".observe({type: 'largest-contentful-paint', buffered: true}))";
            System.out.println(
                    "console: largest contentful paint in ms: "
                            + browser.eval(largestContentfulPaint));
        }
        browser.open("about:blank");
        printLatencies(
                "list the root of the key tree",
                () -> jsonClient.post("/console/query/children", "{}"));
        for (int searcherCount : new int[] {3, 0, 3, 0, 3}) {
            AtomicBoolean done = new AtomicBoolean();
            List<Future<?>> searches = new ArrayList<>();
            try (var threads = Executors.newCachedThreadPool()) {
                for (int i = 0; i < searcherCount; i++) {
                    searches.add(threads.submit(() -> searchUntilStopped(done)));
                }
                try {
                    printLatencies(
                            "put during " + searcherCount + " concurrent searches",
                            () -> jsonClient.put("/app/timed", "v"));
                } finally {
                    done.set(true);
                }
            }
            for (Future<?> search : searches) search.get();
        }
    }

    private static void searchUntilStopped(AtomicBoolean done) {
        Object from = null;
        while (!done.get()) {
            from =
                    jsonClient
                            .post(
                                    "/console/query/search",
                                    "{'text':'enp6','values':true,'from':'%s'}",
                                    from == null ? "" : from)
                            .get("next");
        }
    }

    private static void printLatencies(String label, Runnable call) {
        long[] nanos = new long[2000];
        for (int i = 0; i < nanos.length; i++) {
            long start = System.nanoTime();
            call.run();
            nanos[i] = System.nanoTime() - start;
        }
        Arrays.sort(nanos);
        System.out.printf(
                "console: %s: median %.2f ms, p99 %.2f ms%n",
                label, nanos[nanos.length / 2] / 1e6, nanos[nanos.length * 99 / 100] / 1e6);
    }
}
