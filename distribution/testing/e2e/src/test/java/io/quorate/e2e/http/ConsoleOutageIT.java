package io.quorate.e2e.http;

import static io.quorate.e2e.http.JsonClient.base64;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import io.quorate.e2e.framework.Binaries;
import io.quorate.e2e.framework.Cluster;
import io.quorate.e2e.framework.Exec;
import io.quorate.e2e.framework.Member;
import io.quorate.testing.Wait;

import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.function.IntFunction;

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
    void screenThatIsFirstOpenedDuringAnOutageLoadsAfterIt() {
        Member member = members.start("m", Binaries.quorate());
        new JsonClient(member).put("stored", "v");
        open(member, "cluster").awaitText("Healthy");
        member.stop();
        browser.click("Keys").awaitText("This member does not respond");
        member.start();
        browser.awaitText(".tree", "stored");
    }

    @Test
    void corruptAlarmIsExplainedAndASaveFails() {
        Member member = members.start("m", Binaries.quorate());
        var client = new JsonClient(member);
        client.put("key", "old");
        Object id =
                ((Map<?, ?>) client.post("/v3/maintenance/status", "{}").get("header"))
                        .get("member_id");
        String alarm = "{'action':'%s','alarm':'CORRUPT','memberID':'%s'}";
        open(member, "keys=key").click("Edit").type("textarea", "new");
        client.post("/v3/maintenance/alarm", alarm, "ACTIVATE", id);
        browser.click("Save").awaitText("form .bad", "corrupt").click("Cancel");
        browser.click("Cluster")
                .awaitText("The CORRUPT alarm is active")
                .awaitText(".command", "hashkv");
        browser.click("Maintenance").awaitText("No NOSPACE alarm is active");
        client.post("/v3/maintenance/alarm", alarm, "DEACTIVATE", id);
        browser.click("Cluster").awaitText("Healthy");
        assertEquals(Optional.of("old"), client.get("key"));
    }

    @Test
    void memberWhoseBackupFailsIsNotShownAsStandby() throws IOException {
        Path file = Files.createFile(members.newDirectory("backup").resolve("file"));
        // A member without data refuses to start while it cannot read its backup.
        Member member = members.start("m", Binaries.quorate());
        member.stop();
        member.addFlags("--backup-url=" + file.resolve("backup").toUri()).start();
        open(member, "cluster").awaitText("does not upload; its log shows the last failure");
    }

    @Test
    void fullStoreIsRecovered() throws IOException {
        checkRecovery(members.start("m", Binaries.quorate(), QUOTA_FLAG));
    }

    @Test
    void historyIsKeptIfDiscardingItWouldMakeNoRoom() {
        Member member = members.start("m", Binaries.quorate(), QUOTA_FLAG);
        var client = new JsonClient(member);
        long revision = client.put("history", "old");
        client.put("history", "new");
        for (int i = 0; i < 20; i++) client.put("/large/" + i, "v".repeat(200_000));
        putUntilFull(client, i -> "/small/" + i, 1000);

        open(member, "maintenance")
                .click("Recover space…")
                .awaitText("dialog", "which is not enough");
        browser.click("Recover")
                .awaitText("dialog .bad", "The alarm stays")
                .awaitText("dialog .bad", "Delete keys");
        client.post("/v3/kv/range", "{'key':'%s','revision':%d}", base64("history"), revision);
    }

    @Test
    void storeThatIsFullOfHistorySaysHowMuchItFreesAndWhoCanFreeIt() {
        Member member = members.start("m", Binaries.quorate(), QUOTA_FLAG, "--bcrypt-cost=4");
        JsonClient root = enableAuth(member);
        putUntilFull(root, _ -> "overwritten", 200_000);
        open(member, "cluster");
        logIn("alice").awaitText(".bad", "Ask a user with the root role").click("Log out");
        logIn("root").awaitText(".bad", "Recover space frees about 3.");
        assertFalse(browser.text(".bad").contains("Delete"));
        browser.click("Maintenance")
                .click("Recover space…")
                .click("Recover")
                .awaitText("The alarm is cleared");
        root.put("written", "v");
    }

    @Test
    void recoveryNamesTheMemberWhoseSmallerQuotaIsExceeded() {
        var cluster = new Cluster(members, Binaries.quorate());
        cluster.withMember("m1").withMember("m2", QUOTA_FLAG).start().awaitLeader();
        fill(cluster.member("m2"));
        open(cluster.member("m1"), "maintenance")
                .click("Recover space…")
                .awaitText("dialog .warn", "raised by m2");
        open(cluster.member("m2"), "maintenance")
                .click("Recover space…")
                .click("Recover")
                .awaitText("The alarm stays");
    }

    @Test
    void fullDiskIsShownUntilThereIsSpace() {
        Path disk = members.newDirectory("small");
        Exec.Result mount = Exec.run("mount", "-t", "tmpfs", "-o", "size=512m", "tmpfs", disk);
        if (Boolean.getBoolean("storage.requireMount")) {
            assertEquals(0, mount.exitCode(), mount::stderr);
        }
        assumeTrue(mount.exitCode() == 0, "mounting is not permitted");
        try {
            Member member = members.createIn(disk, "m", Binaries.quorate());
            member.start();
            var client = new JsonClient(member);
            client.put("key", "old");
            open(member, "cluster").awaitText("Healthy");
            Exec.run("dd", "if=/dev/zero", "of=" + disk.resolve("filler"), "bs=1M")
                    .assertFails("No space left");
            putUntilFull(client, i -> "/big/" + i, 1_000_000);
            browser.awaitText("The NOSPACE alarm of").awaitText("MiB of free disk space");
            open(member, "keys=key")
                    .click("Edit")
                    .type("textarea", "new")
                    .click("Save")
                    .awaitText("form .bad", "space");

            Exec.run("rm", disk.resolve("filler")).output();
            Wait.until(() -> client.send("/v3/kv/put", "{'key':'YQ=='}").statusCode() == 200);
            browser.click("Save").awaitText("Saved.");
            member.kill();
        } finally {
            Exec.run("umount", "-l", disk).output();
        }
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
        putUntilFull(client, i -> "/big/" + i, 200_000);
        return client;
    }

    private static void putUntilFull(JsonClient client, IntFunction<String> keys, int valueBytes) {
        String value = base64("v".repeat(valueBytes));
        int[] count = {0};
        Wait.until(() ->
                client.send(
                                "/v3/kv/put",
                                "{'key':'%s','value':'%s'}",
                                base64(keys.apply(count[0]++)),
                                value)
                        .body()
                        .contains("space exceeded"));
    }

    private void checkRecovery(Member member) throws IOException {
        JsonClient client = fill(member);
        open(member, "cluster")
                .awaitText("The NOSPACE alarm of m")
                .awaitText("of its quota of 4 MiB")
                .awaitText("which is not enough. Delete keys");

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
