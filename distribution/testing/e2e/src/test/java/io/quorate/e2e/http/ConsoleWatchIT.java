package io.quorate.e2e.http;

import static io.quorate.e2e.http.JsonClient.base64;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;

import io.quorate.e2e.framework.Binaries;
import io.quorate.e2e.framework.Exec;
import io.quorate.e2e.framework.FaultInjectingCluster;
import io.quorate.e2e.framework.Member;
import io.quorate.e2e.framework.Members;
import io.quorate.testing.Wait;

import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

import java.nio.file.Path;
import java.util.List;
import java.util.Locale;
import java.util.Optional;
import java.util.stream.Stream;

/** Tests that a watch in the console shows each change, or else a gap. */
@Tag("nightly")
final class ConsoleWatchIT extends ConsoleFixture {
    private static final String RESTORED = "The cluster was restored";

    @Test
    void watchOutlastsOtherScreensAndABackgroundTab() {
        Member member = members.start("m", Binaries.quorate());
        var client = new JsonClient(member);
        open(member, "watch=/w/").awaitText(".badge", "live");
        client.put("/w/first", "v");
        browser.click("/w/first").awaitText(".value", "v");
        browser.clickOn("nav [href^='#watch']").awaitText("tbody", "/w/first");

        browser.inBackground(() -> {
            awaitNoWatcher(member);
            client.put("/w/second", "v");
        });
        browser.awaitText("2 changes");

        browser.inBackground(() -> {
            interceptRequests(
                    "(send, url, options) => (window.hasStarted ||= url === 'v3/watch', send(url, options))");
            browser.eval("location.hash = '#watch=/hidden/'");
            browser.awaitTrue("window.hasStarted");
            client.put("/hidden/key", "v");
        });
        browser.awaitText("tbody", "/hidden/key");
        assertFalse(browser.text("tbody").contains("gap"));
    }

    private static void awaitNoWatcher(Member member) {
        Wait.until(() -> member.metric("etcd_debugging_mvcc_watcher_total") == 0);
    }

    @Test
    void restoreIsAGapEvenIfItsRevisionsAreUsedAgain() {
        Member member = members.start("m", Binaries.quorate());
        var client = new JsonClient(member);
        client.put("/w/key", "kept");
        Path snapshot = members.newDirectory("snapshot").resolve("snapshot.db");
        member.etcdctl("snapshot", "save", snapshot.toString()).output();

        // The page has seen a change that the restore replaces.
        open(member, "watch=/w/").awaitText(".badge", "live");
        client.put("/w/key", "undone");
        browser.awaitText("1 change").click("Pause");
        restore(member, snapshot, "--bump-revision=0");
        client.put("/w/key", "missed");
        browser.click("Resume").awaitText("tbody", RESTORED).awaitText(".badge", "live");

        // The page has seen no change.
        open(member, "watch=/quiet/").awaitText(".badge", "live").click("Pause");
        restore(member, snapshot, "--bump-revision=0");
        client.put("/quiet/key", "missed");
        browser.click("Resume").awaitText("tbody", RESTORED).awaitText(".badge", "live");

        // The page is live, and the revision goes back.
        open(member, "watch").awaitText(".badge", "live");
        restore(member, snapshot, "--bump-revision=0");
        browser.awaitText("tbody", RESTORED);
        client.put("after", "v");
        browser.awaitText("tbody", "put after");
    }

    @Test
    void largeRevisionsAfterARestoreAreReadable() {
        Member member = members.start("m", Binaries.quorate());
        Path snapshot = members.newDirectory("snapshot").resolve("snapshot.db");
        member.etcdctl("snapshot", "save", snapshot.toString()).output();
        restore(member, snapshot);
        long revision = new JsonClient(member).put("/key", "v");
        open(member, "cluster")
                .awaitText(".stat strong", String.format(Locale.ROOT, "%,d", revision));
        awaitUncut(".stat strong");
        open(member, "keys=/key").awaitText(".changes", "created current");
        awaitUncut(".changes .mono");
    }

    /** This restore keeps the cluster ID. */
    private static void restore(Member member, Path snapshot, String... flags) {
        member.stop();
        Members.deleteRecursively(member.dataDir());
        Stream<Object> command =
                Stream.of(
                        Binaries.quorateEtcdutl(),
                        "snapshot",
                        "restore",
                        snapshot,
                        "--name=m1",
                        "--initial-cluster=m1=" + member.peerUrl(),
                        "--initial-advertise-peer-urls=" + member.peerUrl(),
                        "--data-dir=" + member.dataDir());
        Exec.run(Stream.concat(command, Stream.of(flags)).toArray()).output();
        member.start();
    }

    @Test
    void stoppedWatchRestartsOnceItsPermissionIsBack() {
        Member member = members.start("m", Binaries.quorate(), "--bcrypt-cost=4");
        JsonClient root = enableAuth(member);
        open(member, "watch");
        logIn("alice").awaitText(".badge", "live");
        root.post("/v3/auth/user/revoke", "{'name':'alice','role':'app'}");
        browser.awaitText(".badge", "stopped");
        root.put("/app/meanwhile", "v");
        root.post("/v3/auth/user/grant", "{'user':'alice','role':'app'}");
        browser.clickOn("form .primary").awaitText("tbody", "/app/meanwhile");
    }

    @Test
    void watchAndSaveOutlastAPartitionAndTheLeaderChangeThatItCauses() {
        try (var cluster =
                new FaultInjectingCluster(members, "tcp", List.of("file", "file", "file"))) {
            Wait.until(() -> cluster.leader().isPresent());
            Member served = cluster.leader().orElseThrow();
            var majority =
                    new JsonClient(
                            cluster.members().stream()
                                    .filter(member -> !member.equals(served))
                                    .findAny()
                                    .orElseThrow());
            open(served, "watch=/w/").awaitText(".badge", "live");
            putUntilAcknowledged(majority, "/w/edited");
            browser.awaitText("tbody", "/w/edited");

            cluster.network().isolate(served);
            browser.awaitText(".badge", "reconnecting");
            putUntilAcknowledged(majority, "/w/meanwhile");
            browser.click("/w/edited").click("Edit").type("textarea", "draft").click("Save");
            browser.awaitText("form .bad", "quorum");
            assertEquals(Optional.of("v"), majority.get("/w/edited"));

            cluster.network().heal();
            Wait.until(() ->
                    new JsonClient(served).send("/v3/kv/range", "{'key':'AA=='}").statusCode()
                            == 200);
            browser.click("Save").awaitText("Saved.");
            assertEquals(Optional.of("draft"), majority.get("/w/edited"));
            browser.clickOn("nav [href^='#watch']")
                    .awaitText("tbody", "/w/edited draft")
                    .awaitText("tbody", "/w/meanwhile");
            assertFalse(browser.text("tbody").contains("gap"));
        }
    }

    private static void putUntilAcknowledged(JsonClient client, String key) {
        Wait.until(() ->
                client.send("/v3/kv/put", "{'key':'%s','value':'%s'}", base64(key), base64("v"))
                                .statusCode()
                        == 200);
    }
}
