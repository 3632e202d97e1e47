package io.quorate.e2e.http;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.quorate.e2e.framework.Binaries;
import io.quorate.e2e.framework.Member;
import io.quorate.testing.Wait;

import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.openqa.selenium.Keys;

import java.util.List;

/** Tests that the console loses no typed text, and that its messages agree with the value. */
@Tag("nightly")
final class ConsoleEditorIT extends ConsoleFixture {
    private static final String DRAFT = "document.querySelector('textarea').value";

    private static Member member;
    private static JsonClient client;

    @BeforeAll
    static void start() {
        member = SHARED.start("m", Binaries.quorate());
        client = new JsonClient(member);
    }

    @Test
    void editorIsLockedDuringASaveAndReturnsTheFocus() {
        client.put("/slow", "old");
        open(member, "keys=/slow").click("Edit").type("textarea", "new");
        holdRequests("v3/kv/txn");
        browser.click("Save")
                .awaitText("button:disabled", "Cancel")
                .clickOn("textarea")
                .press("more");
        assertEquals("new", browser.eval(DRAFT));
        browser.eval("release()");
        browser.awaitText("Saved.").awaitText("button:focus", "Edit");
    }

    @Test
    void savedIsShownOnlyWithTheSavedValue() {
        client.put("/saved", "old");
        open(member, "keys=/saved")
                .awaitText(".added", "old")
                .click("Edit")
                .type("textarea", "new");
        holdRequests("v3/kv/range");
        browser.click("Save").awaitText("Saved.");
        assertEquals("new", browser.text(".value"));

        browser.eval("release()");
        client.delete("/saved", "");
        browser.click("Refresh").awaitText("does not exist");
        assertFalse(browser.text("main").contains("Saved."));
    }

    @Test
    void newKeySurvivesEscapeAndALostResponse() {
        open(member, "keys")
                .click("New key…")
                .type("[name=key]", "/created")
                .type("[name=value]", "draft");
        browser.press(Keys.ESCAPE).awaitText("is not saved").press(Keys.ESCAPE).press(Keys.ESCAPE);
        interceptRequests(
                "async (send, url, options) => { const response = await send(url, options); if (url === 'v3/kv/txn' && !window.wasLost) throw (window.wasLost = true); return response; }");
        browser.click("Create").awaitText("may still be applied");
        confirm("Create").awaitText(".value", "draft");

        browser.click("New key…").type("[name=key]", "/created").type("[name=value]", "other");
        browser.click("Create").awaitText("already exists, so nothing was written");
        confirm("Cancel");
    }

    @Test
    void v2DraftOutlastsItsKeyAndWarnsThatItsDirectoryHasExpired() {
        open(member, "v2");
        v2("PUT", "directory?dir=true&ttl=3600");
        v2("PUT", "directory/key?value=old");
        open(member, "v2=/directory/key").click("Edit").type("textarea", "draft");
        v2("PUT", "directory?dir=true&prevExist=true&ttl=1");
        Wait.until(() -> v2("GET", "directory/key") == 404);

        browser.click("New key…").clickOn("dialog [type=button]").awaitAbsent("dialog");
        browser.awaitCondition(
                "the key is reloaded", () -> !browser.text("main").contains("Modified at"));
        assertEquals("draft", browser.eval(DRAFT));
        browser.click("Save").awaitText("may have expired with its directory");
        browser.click("Save without expiry").awaitText("Saved.").awaitText(".value", "draft");
    }

    /** Returns the HTTP status. */
    private static long v2(String method, String pathAndQuery) {
        return (Long)
                browser.eval(
                        "fetch('/v2/keys/%s', {method: '%s'}).then(r => r.status)"
                                .formatted(pathAndQuery, method));
    }

    @Test
    void searchIgnoresCaseInAnyScriptAndShowsWholeKeys() {
        String prefix = "/" + "long-".repeat(12);
        for (String name : List.of("Привет-1", "Привет-2")) client.put(prefix + utf8(name), "v");
        open(member, "keys").type(SEARCH, "привет").awaitText("2 results");
        awaitUncut(".tree .mono");
    }

    @Test
    void historyDescribesEmptyAndLargeBinaryValues() {
        client.put("/empty", "");
        open(member, "keys=/empty").awaitText(".diff", "The value is empty.");

        String zeros = "\0".repeat(700_000);
        client.put("/binary", zeros + "a" + zeros);
        client.put("/binary", zeros + "b" + zeros);
        open(member, "keys=/binary")
                .awaitText("Only the first 16 KiB are shown")
                .awaitText(".added", "0aae60 62 00");
        assertTrue(browser.text(".value").length() < 100_000);
    }
}
