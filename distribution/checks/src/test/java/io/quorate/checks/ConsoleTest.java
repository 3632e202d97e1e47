package io.quorate.checks;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.MethodOrderer;
import org.junit.jupiter.api.Order;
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

/** What people do with the console, in a real browser. Its stories share a member and the page. */
@TestMethodOrder(MethodOrderer.OrderAnnotation.class)
final class ConsoleTest {
    @RegisterExtension static final Members MEMBERS = Members.perClass();

    /** The long form has a million. */
    private static final int KEYS = Integer.getInteger("quorate.console.keys", 1500);

    private static final String SEARCH = "input[type=search]";
    private static final String SECRET = "not-for-support";
    private static final String PATIENT = "--election-timeout=5000";

    private static Member member;
    private static OtherClient other;
    private static Browser page;
    private static Path audit;

    @BeforeAll
    static void start() {
        page = new Browser(MEMBERS.folder("downloads"));
        audit = MEMBERS.folder("audit").resolve("audit.log");
        member =
                MEMBERS.start(
                        "console",
                        Binaries.ours(),
                        PATIENT,
                        "--bcrypt-cost=4",
                        "--audit-log=" + audit,
                        "--initial-cluster-token=" + SECRET,
                        "--discovery-password=" + SECRET);
        other = new OtherClient(member);
        other.fill("/devices/sensor-%07d", KEYS, 60);
        other.fill("/registry/pods/shop/cart-%03d", 96, 1800);
        other.fill("/registry/events/shop/e%03d", 240, 300);
        other.fill("/services/checkout/10.0.3.%d", 120, 500);
        other.fill("/jobs/%04d", 310, 120);
        other.fill("/certificates/host-%d", 14, 2100);
    }

    @AfterAll
    static void closeBrowser() {
        if (page != null) page.close();
    }

    @AfterEach
    void noScriptHasFailed() {
        assertEquals(List.of(), page.complaints());
    }

    private static Browser open(String screen) {
        return page.open("http://" + member.endpoint() + "/console/#" + screen);
    }

    /** Opens a screen that remembers nothing of an earlier story. */
    private static Browser begin(String screen) {
        open("cluster").sees("h1", "Cluster");
        return open(screen);
    }

    private static Exec.Outcome ctl(String words) {
        List<String> command =
                new ArrayList<>(
                        List.of(
                                Binaries.etcdctl37().toString(),
                                "--command-timeout=60s",
                                "--dial-timeout=60s",
                                "--endpoints=" + member.endpoint()));
        command.addAll(List.of(words.split(" ")));
        return Exec.run(command, Map.of(), "");
    }

    private static void run(String... commands) {
        for (String words : commands) {
            Exec.Outcome outcome = ctl(words);
            assertEquals(0, outcome.exit(), outcome::err);
        }
    }

    @Test
    @Order(1)
    void allScreensFitATelephoneAndTakeLessThan150Kilobytes() throws IOException {
        page.resize(390, 800);
        try {
            page.open("http://" + member.endpoint() + "/console").sees("Healthy").picture("phone");
            List<String> screens =
                    List.of(
                            "/devices/",
                            "live",
                            "/registry/",
                            "No leases",
                            "No users",
                            "Snapshot…",
                            "xodus",
                            "Healthy");
            for (int i = 0; i < screens.size(); i++) {
                page.press("23456781".substring(i, i + 1)).sees("main", screens.get(i));
                assertEquals(
                        390L, page.eval("document.documentElement.scrollWidth"), screens.get(i));
            }
        } finally {
            page.desktop();
        }
        long bytes =
                (Long)
                        page.eval(
                                "performance.getEntries().filter(e => e.initiatorType !== 'fetch')"
                                        + ".reduce((sum, e) => sum + (e.transferSize ?? 0), 0)");
        System.out.println("console: " + bytes + " bytes over the wire");
        assertTrue(bytes > 30_000 && bytes < 150_000, bytes + " bytes");
    }

    @Test
    void theKeyboardWalksTheTreeAndTheServerSearches() {
        other.put("/services/mail", "relay=smtp.Example.org");
        begin("keys").sees(".tree", String.format(Locale.ROOT, "/devices/ %,d", KEYS)).press("/");
        page.until(
                "the folder has the focus",
                () -> page.press(Keys.DOWN).text(":focus").startsWith("/devices/"));
        page.press(Keys.RIGHT).sees(".tree", "sensor-0000000");
        assertFalse(page.text(".tree").contains("sensor-0000100"));
        page.press(Keys.DOWN, Keys.ENTER).sees(".value", "vvv");
        page.click("Show more").sees(".tree", "sensor-0000100");

        page.type(SEARCH, "SOR-%07d".formatted(KEYS - 1));
        searchToTheEnd("1 result in");
        page.type(SEARCH, "example.org");
        searchToTheEnd("0 results in");
        page.click("Keys and values");
        searchToTheEnd("relay=smtp.Example.org");
    }

    private static void searchToTheEnd(String found) {
        page.until(
                found,
                () -> {
                    String text = page.text(".tree");
                    if (text.contains("Continue search")) page.click("Continue search");
                    return text.contains(found) && !text.matches(".*(Searching|Continue search).*");
                });
    }

    @Test
    void anOldValueIsComparedAndRestoredEvenAfterADeletion() throws IOException {
        String key = "/app/config/checkout";
        String json =
                "{\"replicas\":%d,\"currency\":\"EUR\",\"account\":9007199254740993,"
                        + "\"retry\":{\"attempts\":%d,\"jitter\":true}}";
        for (String name : List.of("config/cart", "config/search", "flags/beta")) {
            other.put("/app/" + name, "{}");
        }
        other.put(key, json.formatted(2, 3));
        long good = other.put(key, json.formatted(4, 5));
        other.put(key, json.formatted(0, 5));
        String revision = String.format(Locale.ROOT, "%,d", good);

        begin("keys=" + key).sees(".value", "\"account\": 9007199254740993");
        page.click(revision).sees(".removed", "\"replicas\": 2, \"attempts\": 3");
        page.sees(".added", "\"replicas\": 4, \"attempts\": 5")
                .sees(".tree", "cart")
                .picture("keys");
        page.click("Delete…")
                .sees("dialog", "This deletes")
                .click("Delete")
                .sees("does not exist at the current revision");
        assertEquals(Optional.empty(), other.get(key));

        page.sees(".changes", "deleted")
                .click(revision)
                .click("Restore")
                .sees(".value", "\"replicas\": 4");
        assertEquals(Optional.of(json.formatted(4, 5)), other.get(key));
    }

    @Test
    void anEditDoesNotOverwriteWhatAnotherHasJustChanged() {
        begin("keys")
                .click("New key…")
                .type("[name=key]", "/app/motd")
                .type("[name=value]", "first");
        page.click("Create").sees(".value", "first").click("Edit").type("textarea", "mine");
        other.put("/app/motd", "theirs");
        page.click("Save").sees("nothing was written").sees("form .removed", "theirs");
        assertEquals(Optional.of("theirs"), other.get("/app/motd"));

        page.click("Overwrite").sees(".value", "mine");
        assertEquals(Optional.of("mine"), other.get("/app/motd"));
    }

    @Test
    void bytesAreShownAsWhatTheyAreAndNeverAsMarkup() {
        other.put("/app/odd/<b>\u00ff", "<i>slanted</i>");
        begin("keys=/app/odd/%3cb%3e%ff").sees("h2", "<b>\\xff").sees(".value", "<i>slanted</i>");
        assertEquals(
                "TypeError",
                page.eval("Promise.try(() => document.body.innerHTML = '<b>').catch(e => e.name)"));
        assertTrue(page.complaints().toString().contains("TrustedHTML"));
        page.sees(".tree", "<b>").sees(".added", "<i>");
        assertEquals(0L, page.eval("document.querySelectorAll('b, i').length"));
        page.click("Hex").sees(".value", "3c 69 3e");

        String object = field(1, field(1, "dns")) + field(2, field(1, "zone") + field(2, "local"));
        other.put(
                "/registry/dns",
                "k8s\0" + field(1, field(1, "v1") + field(2, "ConfigMap")) + field(2, object));
        open("keys=/registry/dns")
                .sees(
                        ".value",
                        "\"ConfigMap\", \"metadata\": { \"name\": \"dns\" }, \"data\": { \"zone\": \"local\" }");
    }

    /** A short field of protobuf. */
    private static String field(int number, String bytes) {
        return "" + (char) (number << 3 | 2) + (char) bytes.length() + bytes;
    }

    @Test
    void aPausedWatchCostsNothingAndMissesNothing() throws IOException {
        begin("watch=/jobs/").sees(".badge", "live");
        for (int i = 0; i < 9; i++) {
            other.put("/jobs/000" + i, "{\"state\":\"running\",\"worker\":" + i % 3 + "}");
        }
        page.sees("9 changes").click("Pause");
        page.until("no watch", () -> member.metric("etcd_debugging_mvcc_watcher_total") == 0);
        other.put("/app/elsewhere", "x");
        run("del /jobs/0003");
        other.put("/jobs/0004", "{\"state\":\"failed\"}");
        page.click("Resume").sees("11 changes").sees("delete /jobs/0003").picture("watch");
        page.type(SEARCH, "FAILED")
                .until("it filters", () -> !page.text("tbody").contains("running"))
                .sees("tbody", "/jobs/0004");
    }

    @Test
    void largeAndBusyPrefixesAreAreasThatOpen() throws IOException {
        begin("prefixes").sees("tbody", "/registry/").picture("prefixes");
        open("prefixes=/registry/").sees("tr:first-child", "pods/ 96 keys ≈ 171 KiB");
        page.click("Writes")
                .sees("tr:first-child", "events/ 240 changes")
                .click("pods/")
                .sees(".treemap", "shop/");
    }

    @Test
    void locksAndElectionsShowTheirHolderAndThoseThatWait() throws IOException {
        long first = 0x694d9b2f51c07a09L;
        for (int i = 0; i < 3; i++) {
            // The holder has the highest id, so the order is not that of the keys.
            long lease = first - i;
            other.call("/v3/lease/grant", "{'ID':'%d','TTL':%d}", lease, 900 * (i + 1));
            other.put("/locks/migration/%x".formatted(lease), "", lease);
            other.put("/elections/scheduler/%x".formatted(lease), "scheduler-" + i, lease);
        }
        begin("leases")
                .sees("holder lease %x".formatted(first))
                .sees("leader scheduler-0")
                .sees("waiting scheduler-1")
                .sees("15 min 0 s")
                .picture("leases");
        assertTrue(
                page.text("h1, h2").matches("Leases & locks .* Leases"), "cards keep their order");
        run("lease revoke %x".formatted(first));
        page.sees("leader scheduler-1");
    }

    @Test
    void aPageOfAnotherOriginReadsNothingAndChangesNothing() {
        String stranger = "http://stranger.test:" + member.clientPort();
        String put = "{\"success\":[{\"request_put\":{\"key\":\"eA==\",\"value\":\"eA==\"}}]}";
        String fetch =
                "fetch('http://"
                        + member.endpoint()
                        + "%s', {method: 'POST', body: '%s', %s}).then(r => r.status, () => 'kept out')";
        String marked = "headers: {'X-Quorate-Console': '1'}";
        page.open(stranger + "/version");
        // The member is within that page's reach, but the default of --cors lists no origin.
        assertEquals(403L, page.eval(fetch.formatted("/v3/kv/txn", put, "")));
        page.eval(fetch.formatted("/v3/kv/txn", put, "mode: 'no-cors'"));
        // A name that resolves to the member is not its own origin.
        assertEquals(
                403L,
                page.eval(
                        "fetch('/v3/kv/txn', {method: 'POST', body: '%s'}).then(r => r.status)"
                                .formatted(put)));
        assertEquals("kept out", page.eval(fetch.formatted("/console/ask/children", "{}", marked)));
        assertEquals("kept out", page.eval(fetch.formatted("/console/v3/kv/txn", put, marked)));
        page.eval(fetch.formatted("/console/v3/kv/txn", put, "mode: 'no-cors'"));
        assertEquals(Optional.empty(), other.get("x"));
        page.open(stranger + "/console/").sees("--host-whitelist");
        assertTrue(page.complaints().toString().contains("CORS"));
    }

    @Test
    void theFileForSupportHasSettingsAndNoSecrets() throws IOException {
        begin("support").sees("--bcrypt-cost 4").click("Download support bundle");
        String file = Files.readString(page.downloaded("support.json"));
        assertTrue(
                file.contains("\"discovery-password\": \"***\"") && file.contains("xodus"), file);
        assertFalse(file.contains(SECRET));
        // The folders of this machine do not belong into the manual.
        page.eval(
                "document.querySelectorAll('code.wrap').forEach("
                        + "e => e.firstChild.data = e.innerText.replace(/^\\/.*\\//, '…/'))");
        page.picture("support");
    }

    @Test
    @Order(Order.DEFAULT + 1)
    void aUserLogsInAndSeesWhatItsRolesAllow() throws IOException {
        run(
                "user add root:r",
                "user grant-role root root",
                "user add alice:a",
                "role add operators",
                "role grant-permission operators read /jobs/ --prefix",
                "role grant-permission operators readwrite /app/ --prefix",
                "user grant-role alice operators");
        begin("cluster");
        run("auth enable");
        try {
            page.sees("Log in to").picture("login");
            logIn("alice", "wrong").sees("authentication failed");
            logIn("alice", "a").sees("footer", "alice");
            open("keys=/jobs/0100").sees(".changes", "created").sees(".tree", "/jobs/");
            for (String hidden : List.of("/devices/", "Maintenance", "Edit")) {
                assertFalse(page.text("body").contains(hidden), hidden);
            }
            assertEquals(
                    "00",
                    page.eval("document.cookie + localStorage.length + sessionStorage.length"));
            open("keys=/certificates/host-1").sees("permission denied");
            page.until("it is audited", () -> isAudited("alice", "/console/ask/history", "host-1"));

            page.click("Log out");
            logIn("root", "r").click("Users & roles").type("[aria-label=Key]", "/jobs/0100");
            page.sees("alice can read this key (granted by operators)")
                    .sees("alice cannot write")
                    .picture("access");
        } finally {
            run("--user=root:r auth disable");
            page.reload();
        }
    }

    private static Browser logIn(String user, String password) {
        return page.type("[name=user]", user).type("[name=password]", password + Keys.ENTER);
    }

    private static boolean isAudited(String... words) {
        try (Stream<String> lines = Files.lines(audit)) {
            return lines.anyMatch(line -> Stream.of(words).allMatch(line::contains));
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    @Test
    @Order(Order.DEFAULT + 2)
    void maintenanceSaysFirstWhatItWillDo() throws IOException {
        begin("maintenance").click("Compaction…").type("dialog input", "12");
        page.sees("discards all history before revision 12").picture("maintenance");
        run("get x --rev=11");
        page.click("Compact").sees("was compacted").click("Close");
        assertTrue(ctl("get x --rev=11").err().contains("compacted"));

        page.click("Defragmentation…").click("Defragment").sees("size changed from").click("Close");
        assertEquals(1, member.metric("etcd_disk_backend_defrag_duration_seconds_count"));

        page.click("Snapshot…").click("Download").sees("The snapshot is complete").click("Close");
        Exec.Outcome restored =
                Exec.run(
                        List.of(
                                Binaries.etcdutl37().toString(),
                                "snapshot",
                                "restore",
                                page.downloaded(".db").toString(),
                                "--data-dir=" + MEMBERS.folder("restored")),
                        Map.of(),
                        "");
        assertEquals(0, restored.exit(), restored::err);
    }

    /** It ends without a quorum, so it is the last. */
    @Test
    @Order(Integer.MAX_VALUE)
    void aClusterGrowsByTheCommandsThatItsScreenGives() throws IOException {
        Member second = MEMBERS.create("second", Binaries.ours(), PATIENT).inCluster();
        begin("maintenance")
                .click("Add a member…")
                .type("[name=member]", "m2")
                .type("[name=url]", second.peerUrl());
        String flags = page.click("Add").sees("The member was added").text(".command");
        page.click("Close").click("Cluster").sees("has not started");
        second.also(flags.replace("'", "").split(" \\\\ ")).start();
        String promote =
                page.sees("m2 is a learner that has caught up")
                        .text(".command")
                        .replace("etcdctl ", "");
        page.until(promote, () -> ctl(promote).exit() == 0).sees("Healthy").sees("m2 follower");

        long points = points() + (Browser.PICTURES ? 25 : 1);
        page.until(
                "the charts move",
                () -> {
                    for (int i = 0; i < 10; i++) {
                        other.put("/jobs/0001", other.get("/jobs/0002").orElseThrow());
                    }
                    // Puts, reads, watchers, and three durations.
                    return points() >= points
                            && page.text(".chart-value").matches("([1-9]\\S*/s ){2}0( \\S+ ms){3}");
                });
        page.picture("cluster");

        page.click("Maintenance")
                .click("Transfer leadership…")
                .click("Transfer")
                .sees("m2 is now the leader");
        page.click("Close").click("Cluster").sees("m2 leader");
        second.kill();
        page.sees("m2 does not answer").sees("This member has no leader").picture("trouble");
        open("keys=/jobs/0100").sees(".value", "vvv");
    }

    private static long points() {
        return (Long) page.eval("+document.querySelector('.chart').dataset.points");
    }

    /** Prints the figures of {@code docs/operations/console.md}; it judges none. */
    @Test
    @Order(Order.DEFAULT + 1)
    @EnabledIfSystemProperty(named = "quorate.console.keys", matches = ".+")
    void othersPutWhileThreePeopleSearch() throws Exception {
        for (int i = 0; i < 5; i++) {
            open("cluster").reload().sees("Healthy");
            String painted =
                    "new Promise(done => new PerformanceObserver("
                            + "all => done(all.getEntries().at(-1).startTime))"
                            + ".observe({type: 'largest-contentful-paint', buffered: true}))";
            System.out.println("console: first picture after ms " + page.eval(painted));
        }
        page.open("about:blank");
        time("the top of the tree", () -> other.call("/console/ask/children", "{}"));
        for (int people : new int[] {3, 0, 3, 0, 3}) {
            AtomicBoolean done = new AtomicBoolean();
            List<Future<?>> searches = new ArrayList<>();
            try (var threads = Executors.newCachedThreadPool()) {
                for (int i = 0; i < people; i++) searches.add(threads.submit(() -> search(done)));
                try {
                    time("a put while " + people + " search", () -> other.put("/app/timed", "v"));
                } finally {
                    done.set(true);
                }
            }
            for (Future<?> search : searches) search.get();
        }
    }

    private static void search(AtomicBoolean done) {
        Object from = null;
        while (!done.get()) {
            from =
                    other.call(
                                    "/console/ask/search",
                                    "{'text':'enp6','values':true,'from':'%s'}",
                                    from == null ? "" : from)
                            .get("next");
        }
    }

    private static void time(String what, Runnable call) {
        long[] nanos = new long[2000];
        for (int i = 0; i < nanos.length; i++) {
            long began = System.nanoTime();
            call.run();
            nanos[i] = System.nanoTime() - began;
        }
        Arrays.sort(nanos);
        System.out.printf(
                "console: %s: median %.2f ms, p99 %.2f ms%n",
                what, nanos[nanos.length / 2] / 1e6, nanos[nanos.length * 99 / 100] / 1e6);
    }
}
