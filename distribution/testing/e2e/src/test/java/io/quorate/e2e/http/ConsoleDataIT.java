package io.quorate.e2e.http;

import static io.quorate.e2e.http.JsonClient.base64;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.quorate.e2e.framework.Binaries;
import io.quorate.e2e.framework.Member;

import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.openqa.selenium.Keys;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.Optional;

/** Tests that the console shows keys, changes, locks and leases as they are. */
@Tag("nightly")
final class ConsoleDataIT extends ConsoleFixture {
    private static final int MAX_REQUEST_BYTES = 200_000;

    private static Member member;
    private static JsonClient client;

    @BeforeAll
    static void start() {
        member = SHARED.start("m", Binaries.quorate(), "--max-request-bytes=" + MAX_REQUEST_BYTES);
        client = new JsonClient(member);
    }

    @Test
    void differentKeysLookDifferentAndALinkedKeyIsInTheTree() {
        for (String name :
                List.of(" ", "\\xff", "a  b", "cfg", "cfg ", utf8("cfg\u00a0"), "\u00ff")) {
            client.put("/names/" + name, "v");
        }
        open(member, "keys=/names/cfg")
                .awaitText(".tree", "\\x20 \\\\xff a\\x20\\x20b cfg cfg\\x20 cfg\\u{a0} \\xff");

        client.putKeys("/many/%03d", 300, 1);
        open(member, "keys=/many/250").awaitText(".tree [aria-current=true]", "250");
    }

    @Test
    void searchAndWatchShowTextAndSearchIsRefreshed() {
        open(member, "watch=/text/").awaitText(".badge", "live");
        client.put("/text/a", utf8("x" + "日本語".repeat(20) + "привет" + "日本語".repeat(40)));
        browser.type(SEARCH, "привет").awaitText("tbody", "語привет日");
        assertTablesFitAPhone();

        browser.click("Keys")
                .awaitText("h1", "Keys")
                .type(SEARCH, "привет")
                .click("Keys and values")
                .awaitText(".tree", "語привет日");
        client.put("/text/a", "other");
        client.put("/text/b", utf8("привет"));
        browser.click("Refresh").awaitText(".tree", "/text/b");
        assertFalse(browser.text(".tree").contains("/text/a"));
    }

    @Test
    void watchKeepsItsListAndMarksWhatIsMissing() {
        client.putKeys("/w/old/%04d", 2500, 1);
        open(member, "watch=/w/").awaitText(".badge", "live");
        client.put("/w/first", "v");
        browser.click("/w/first").awaitText(".value", "v");
        client.put("/w/second", "v");
        browser.eval("history.back()");
        browser.awaitText("2 changes").awaitText("tbody", "/w/first");

        client.delete("/w/old/", "/w/old0");
        browser.awaitText("dropped the oldest 502 changes").awaitText("Show older (1,800)");
        browser.type(SEARCH, "last").awaitText("No changes in the list match").click("Pause");
        browser.awaitCondition(
                "the watch is canceled",
                () -> member.metric("etcd_debugging_mvcc_watcher_total") == 0);
        client.put("/w/compacted", "v");
        client.post("/v3/kv/compaction", "{'revision':%d}", client.put("/w/last", "v"));
        browser.click("Resume").awaitText("tbody", "/w/last").awaitText("tbody", "may be missing");
    }

    @Test
    void largestPrefixIsFirstWhereverItsLargeValuesAre() {
        client.putKeys("/size/a%03d/k", 120, 100);
        client.putKeys("/size/z/%04d", 1000, 1);
        client.put("/size/z/0500", "v".repeat(150_000));
        open(member, "prefixes=/size/")
                .awaitText("tr:first-child", "z/ 1,000 keys 159 KiB")
                .awaitText("Not shown: 21 of 1,120 keys");
    }

    @Test
    void draftIsNotLostAndALostResponseIsNotAConflict() {
        client.put("/draft", "2");
        open(member, "keys=/draft")
                .click("Edit")
                .awaitText("Cancel")
                .press(Keys.END, "1x")
                .click("Cluster")
                .awaitText("Discard your draft?");
        browser.clickOn("dialog [type=button]").awaitAbsent("dialog");
        assertEquals(
                "#keys=/draft 21x",
                browser.eval("location.hash + ' ' + document.querySelector('textarea').value"));

        interceptRequests(
                "async (send, url, options) => { const response = await send(url, options); if (url === 'v3/kv/txn' && !window.wasLost) throw (window.wasLost = true); return response; }");
        browser.click("Save").awaitText("may still be applied").click("Save").awaitText("Saved.");
        assertEquals(Optional.of("21x"), client.get("/draft"));

        browser.click("Edit").type("textarea", "other").click("Cluster");
        confirm("Discard").awaitText("h1", "Cluster");
        browser.click("Keys")
                .click("New key…")
                .type("[name=value]", "draft" + Keys.ESCAPE)
                .awaitText("dialog", "is not saved");
        browser.type("[name=key]", "/new")
                .type("[name=lease]", "ffffffffffffffff")
                .click("Create")
                .awaitText("from 1 to 7fffffffffffffff");
        confirm("Cancel");
    }

    @Test
    void keyThatWasToExpireBecomesPermanentOnlyOnRequest() {
        client.grantLease(0xe1);
        client.put("/expiring", "v", 0xe1);
        client.delete("/expiring", "");
        open(member, "keys=/expiring")
                .clickOn(".changes .item:last-child")
                .click("Restore")
                .awaitText("lease e1");

        browser.click("Edit").type("textarea", "edited");
        client.post("/v3/lease/revoke", "{'ID':%d}", 0xe1);
        browser.click("Save")
                .awaitText("This key was to expire")
                .awaitText("Save without expiry")
                .click("Cancel");
        browser.awaitText("does not exist")
                .clickOn(".changes .item:last-child")
                .click("Restore")
                .awaitText("its lease has ended");
        assertEquals(Optional.empty(), client.get("/expiring"));
        confirm("Restore without expiry").awaitText(".value", "v");
    }

    @Test
    void importTakesEmptyValuesAndAValueAtTheSizeLimit() throws IOException {
        int length = MAX_REQUEST_BYTES;
        while (client.send(
                                "/v3/kv/put",
                                "{'key':'%s','value':'%s'}",
                                base64("/limit"),
                                base64("v".repeat(length)))
                        .statusCode()
                != 200) {
            length -= 4;
        }
        client.delete("/limit", "");
        String value = "v".repeat(length - 4);
        Path file = members.newDirectory("import").resolve("keys.json");
        Files.writeString(
                file,
                "{\"kvs\":[{\"key\":\"%s\",\"value\":\"%s\"}]}"
                        .formatted(base64("/limit"), base64(value)));
        open(member, "keys")
                .click("Import…")
                .upload(file)
                .click("Import")
                .awaitText("Import complete: 1 created");
        assertEquals(Optional.of(value), client.get("/limit"));

        // etcd's API counts the condition, and the console exempts nothing else.
        String txn =
                "{'compare':[{'key':'%1$s','target':'CREATE'}],'success':[{'request_put':{'key':'%1$s','value':'%2$s'}}]}";
        assertTrue(
                client.send("/v3/kv/txn", txn, base64("/limit"), base64(value))
                        .body()
                        .contains("too large"));
        assertTrue(
                client.send(
                                "/console/v3/kv/txn",
                                txn,
                                base64("/limit"),
                                base64(value + "v".repeat(16)))
                        .body()
                        .contains("too large"));

        // Another client creates the key just before the request that would write it.
        client.delete("/limit", "");
        interceptRequests(
                "async (send, url, options) => { if (options.body.length > 1000 && !options.body.includes('request_txn')) await send('v3/kv/put', { ...options, body: JSON.stringify({ key: btoa('/limit'), value: btoa('other') }) }); return send(url, options); }");
        confirm("Close").click("Import…").upload(file).click("Import").awaitText("Import complete");
        assertEquals(Optional.of("other"), client.get("/limit"));
        var stored =
                (List<?>) client.post("/v3/kv/range", "{'key':'%s'}", base64("/limit")).get("kvs");
        assertEquals("1", ((Map<?, ?>) stored.getFirst()).get("version"));

        client.put("/empty", "");
        Files.writeString(file, member.etcdctl("get", "/empty", "-w", "json").output());
        client.delete("/empty", "");
        confirm("Close")
                .click("Import…")
                .upload(file)
                .clickOn("[name=empty]")
                .click("Import")
                .awaitText("Import complete: 1 created");
        assertEquals(Optional.of(""), client.get("/empty"));
    }

    @Test
    void breakingALockRemovesOnlyTheHolderThatWasShown() {
        String label = "owner=%s requested=2020-01-01T00:00:00Z";
        client.grantLease(0xb1);
        client.grantLease(0xb2);
        for (int i = 100; i < 160; i++) client.put("/locks/" + i + "/b1", "", 0xb1);
        client.put("/locks/report/b1-1", label.formatted("7@app-1"), 0xb1);
        client.put("/locks/report/b2", label.formatted("8@app-2"), 0xb2);
        client.put("/locks/report/config", "not a claim");
        open(member, "leases")
                .awaitText("h2", "/locks/report /locks/100")
                .click("Show more")
                .awaitText("h2", "/locks/159");
        browser.awaitText("lock · 1 waiting")
                .awaitText("holder 7@app-1 requested")
                .awaitText("waiting 8@app-2");
        assertTablesFitAPhone();

        browser.clickOn("[aria-label='Break: /locks/report']").awaitText("dialog", "from 7@app-1");
        client.delete("/locks/report/b1-1", "");
        client.put("/locks/report/b1-1", label.formatted("7@app-1"), 0xb1);
        browser.click("Break").awaitText("nothing was changed");
        confirm("Cancel")
                .awaitText("holder 8@app-2")
                .clickOn("[aria-label='Break: /locks/report']");
        confirm("Break").type(SEARCH, "report").awaitText("holder 7@app-1");
        assertEquals(Optional.empty(), client.get("/locks/report/b2"));
        assertTrue(client.get("/locks/100/b1").isPresent());
    }

    @Test
    void leaseIsFoundByIdOrKeyAndRevokeNoticesANewKey() {
        for (int i = 0; i < 30; i++) client.grantLease(0xc00 + i);
        for (int i = 0; i < 5; i++) client.put("/leased/" + i, "v", 0xc1d);
        open(member, "leases").type(SEARCH, "0000000000000c1c").awaitText("tr:only-child", "c1c");
        browser.type(SEARCH, " 0xC1B ").awaitText("tr:only-child", "c1b");
        browser.type(SEARCH, String.valueOf(0xc1a)).awaitText("tr:only-child", "c1a");
        browser.type(SEARCH, "leased\\x20").awaitText("A backslash has no special meaning");
        browser.type(SEARCH, "/leased/4")
                .click("All 5 keys…")
                .awaitText("dialog", "/leased/3 /leased/4");
        confirm("Close").clickOn("[aria-label='Revoke: c1d']").awaitText("5 keys attached");
        client.put("/leased/late", "v", 0xc1d);
        browser.click("Revoke").awaitText("was not revoked").awaitText("dialog", "/leased/late");
        assertTrue(client.get("/leased/0").isPresent());
        // No test can time a put between the member's check and its commit.
        interceptRequests(
                "async (send, url, options) => { const response = await send(url, options); return url === 'query/revoke-lease' ? new Response(JSON.stringify({ count: 1, names: [btoa('/later')] })) : response; }");
        browser.click("Revoke").awaitText("dialog", "1 key also deleted /later");
        confirm("Close").awaitText("No matching leases");
        assertEquals(Optional.empty(), client.get("/leased/late"));
    }

    @Test
    void clientThatWaitsForAnOlderKeyIsNotShownAsTheHolder() {
        client.grantLease(0xd1);
        client.grantLease(0xd2);
        client.put("deploy/eu/d1", "", 0xd1);
        client.put("deploy/d2", "", 0xd2);
        open(member, "leases")
                .type(SEARCH, "deploy")
                .awaitText(
                        "deploy lock · 1 waiting The first client waits until the older key deploy/eu/d1")
                .awaitText("waiting lease d2")
                .awaitAbsent("[aria-label='Break: deploy']");

        for (String pasted : List.of("deploy/eu/d1", " 0x00000000000000D1 ")) {
            open(member, "leases").type(SEARCH, pasted).awaitText("main > div h2", "deploy/eu");
            browser.awaitCondition(
                    "one lock is found", () -> browser.text("h2").equals("deploy/eu Leases"));
        }
        browser.clickOn("[aria-label='Break: deploy/eu']");
        confirm("Break").type(SEARCH, "deploy").awaitText("holder lease d2");
        client.delete("deploy/", "deploy0");
    }

    @Test
    void longNameHidesNoButtonAndTheFocusNeverPassesToAnotherRow() {
        String name = "/focus/" + "n".repeat(90);
        for (int lease = 0xf1; lease <= 0xf3; lease++) {
            client.grantLease(lease);
            client.put("%s%d/%x".formatted(name, lease, lease), "", lease);
        }
        open(member, "leases")
                .type(SEARCH, "/focus/")
                .awaitTrue("document.querySelectorAll('.actions').length === 3");
        awaitUncut("main button");

        String revoke = "[aria-label='Revoke: f2']";
        for (Map.Entry<Integer, String> button :
                List.of(Map.entry(0xf1, "[aria-label$='n241']"), Map.entry(0xf2, revoke))) {
            browser.awaitText("h2", name + button.getKey());
            browser.eval("document.querySelector(\"%s\").focus()".formatted(button.getValue()));
            client.post("/v3/lease/revoke", "{'ID':%d}", button.getKey());
            browser.awaitCondition(
                    "the rows are gone",
                    () -> !browser.text("main").contains(name + button.getKey()));
            assertEquals("BODY", browser.eval("document.activeElement.tagName"));
        }
        client.post("/v3/lease/revoke", "{'ID':%d}", 0xf3);
    }

    @Test
    void keysOfALeaseAreNotListedOnceItHasEnded() {
        client.grantLease(0xa7);
        for (int i = 0; i < 5; i++) client.put("/ending/" + i, "v", 0xa7);
        open(member, "leases").type(SEARCH, "/ending/").awaitText("tr:only-child", "a7");
        browser.click("All 5 keys…").awaitText("5 keys attached");
        client.post("/v3/lease/revoke", "{'ID':%d}", 0xa7);
        browser.awaitText("dialog", "The lease has expired");
        assertFalse(browser.text("dialog").contains("attached"));
    }

    @Test
    void addMemberNamesWhatIsWrongWithItsInput() {
        open(member, "maintenance").click("Add a member…").type("[name=member]", "m2");
        browser.type("[name=url]", "http://127.0.0.1:1/").click("Add").awaitText("without a slash");
        browser.type("[name=url]", "http://127.0.0.1").click("Add").awaitText("needs a port");
        browser.type("[name=url]", "http://127.0.0.1:1").type("[name=member]", "m2 ").click("Add");
        browser.awaitText("cannot start or end with a space");
    }

    @Test
    void maintenanceRefusesANameInUseAndStopsADownload() {
        open(member, "maintenance")
                .click("Add a member…")
                .type("[name=member]", "m1")
                .type("[name=url]", "http://127.0.0.1:1");
        browser.click("Add").awaitText("already exists, so nothing was added");

        // The response stalls after its first message.
        interceptRequests(
                """
                async (send, url, options) => url !== 'v3/maintenance/snapshot' ? send(url, options) : new Response(new ReadableStream({
                  start(body) {
                    body.enqueue(new TextEncoder().encode('{"result":{"blob":"AAAA"}}\\n'));
                    options.signal.onabort = () => body.error();
                  }
                }))\
                """);
        confirm("Cancel")
                .click("Snapshot…")
                .click("Download")
                .awaitText("Received 3 B")
                .click("Stop")
                .awaitText("nothing was saved");
    }
}
