package io.quorate.e2e.http;

import static io.quorate.e2e.http.JsonClient.base64;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;

import io.quorate.e2e.framework.Binaries;
import io.quorate.e2e.framework.Cluster;
import io.quorate.e2e.framework.Exec;
import io.quorate.e2e.framework.Member;
import io.quorate.e2e.framework.Members;
import io.quorate.testing.Wait;

import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;

/** Tests what the console shows during an outage, and that an operator can recover with it. */
@Tag("nightly")
final class ConsoleOutageIT extends ConsoleFixture {
    private static final String QUOTA_FLAG = "--quota-backend-bytes=" + (4 << 20);

    @Test
    void frozenMemberIsNotShownAsHealthy() {
        Member member = members.start("m", Binaries.quorate());
        open(member, "cluster").awaitText("Healthy");
        member.pause();
        browser.awaitText("Cannot reach the member").awaitText("Leader unknown");
        assertFalse(browser.text("main").contains("Healthy"));
        member.resume();
        browser.awaitText("Healthy");
    }

    /** Uses the page's timers as the clock, so that the load of the machine does not matter. */
    @Test
    void watchIsNotLiveOnceAReadHasTakenTwoSeconds() {
        Member member = members.start("m", Binaries.quorate());
        open(member, "watch").awaitText(".badge", "live");
        // The stream stays open and reads get no response, as on a member that is cut off.
        interceptRequests(
                """
                (send, url, options) => url !== 'v3/kv/range' ? send(url, options) : new Promise((_, reject) => {
                  options.signal.onabort = reject;
                  window.liveTimer ??= setTimeout(() => (window.wasAborted = options.signal.aborted), 2500);
                })\
                """);
        browser.awaitText(".badge", "reconnecting")
                .awaitCondition(
                        "the timer has fired",
                        () -> (Boolean) browser.eval("'wasAborted' in window"));
        assertEquals(true, browser.eval("wasAborted"));
    }

    @Test
    void watchMarksARestoreAsAGap() {
        Member member = members.start("m", Binaries.quorate());
        open(member, "watch").awaitText(".badge", "live");
        var client = new JsonClient(member);
        String snapshot = members.newDirectory("snapshot").resolve("snapshot.db").toString();
        member.etcdctl("snapshot", "save", snapshot).output();
        for (int i = 0; i < 5; i++) client.put("undone", "v");
        browser.awaitText("5 changes");
        member.stop();
        browser.awaitText("This member does not respond");
        Members.deleteRecursively(member.dataDir());
        // This restore keeps the cluster ID, and takes the revision back.
        Exec.run(
                        List.of(
                                Binaries.quorateEtcdutl().toString(),
                                "snapshot",
                                "restore",
                                snapshot,
                                "--bump-revision=0",
                                "--name=m1",
                                "--initial-cluster=m1=" + member.peerUrl(),
                                "--initial-advertise-peer-urls=" + member.peerUrl(),
                                "--data-dir=" + member.dataDir()),
                        Map.of(),
                        "")
                .output();
        member.start();
        browser.awaitText("tbody", "The cluster was restored");
        client.put("after", "v");
        browser.awaitText("tbody", "put after");
    }

    @Test
    void memberWhoseBackupFailsIsNotShownAsStandby() throws IOException {
        Path file = Files.createFile(members.newDirectory("backup").resolve("file"));
        Member member =
                members.start(
                        "m", Binaries.quorate(), "--backup-url=" + file.resolve("backup").toUri());
        open(member, "cluster").awaitText("does not upload; its log shows the last failure");
    }

    @Test
    void fullStoreIsRecovered() throws IOException {
        checkRecovery(members.start("m", Binaries.quorate(), QUOTA_FLAG));
    }

    @Test
    void fullStoreIsRecoveredWhileAMemberIsDown() throws IOException {
        var cluster = new Cluster(members, Binaries.quorate());
        for (String name : List.of("m1", "m2", "m3")) cluster.withMember(name, QUOTA_FLAG);
        Member leader = cluster.start().awaitLeader();
        cluster.anyMemberExcept(leader).kill();
        checkRecovery(leader);

        // The suggested command has the same effect.
        JsonClient client = fill(leader);
        client.delete("/big/", "/big0");
        String revision =
                (String)
                        ((Map<?, ?>) client.post("/v3/maintenance/status", "{}").get("header"))
                                .get("revision");
        String command =
                open(leader, "cluster")
                        .awaitText(".bad .command", "--physical " + revision)
                        .text(".bad .command");
        String etcdctl =
                Binaries.etcdctl37()
                        + " --endpoints="
                        + leader.endpoint()
                        + " --command-timeout=20s";
        Exec.run(List.of("sh", "-c", command.replace("etcdctl", etcdctl)), Map.of(), "").output();
        client.put("written", "again");
    }

    private static JsonClient fill(Member member) {
        var client = new JsonClient(member);
        String value = base64("v".repeat(200_000));
        int[] count = {0};
        Wait.until(() ->
                client.send(
                                "/v3/kv/put",
                                "{'key':'%s','value':'%s'}",
                                base64("/big/" + count[0]++),
                                value)
                        .body()
                        .contains("space exceeded"));
        return client;
    }

    private void checkRecovery(Member member) throws IOException {
        JsonClient client = fill(member);
        open(member, "cluster")
                .awaitText("The NOSPACE alarm of m")
                .awaitText("of its quota of 4 MiB. Delete unneeded keys");

        Path file =
                Files.writeString(
                        members.newDirectory("import").resolve("keys.json"),
                        "{\"kvs\":[{\"key\":\"YQ==\",\"value\":\"YQ==\"}]}");
        browser.click("Keys")
                .click("Import…")
                .upload(file)
                .click("Import")
                .awaitText("Not imported: 1 key. The store is full");
        confirm("Cancel")
                .click("Delete prefix…")
                .type("[name=prefix]", "/big/")
                .awaitText("at revision");
        String keys = browser.text("dialog strong");
        browser.type("[name=confirmation]", keys.replace(" keys", ""))
                .click("Delete " + keys)
                .awaitText("Deleted");
        confirm("Close")
                .click("Maintenance")
                .click("Compaction…")
                .click("Compact")
                .awaitText("was compacted");
        confirm("Close")
                .awaitText("There is no history to discard")
                .click("Cluster")
                .awaitText("It has room, but the alarm stays");

        browser.click("Maintenance")
                .click("Recover space…")
                .click("Recover")
                .awaitText("The alarm is cleared");
        client.put("written", "v");
    }
}
