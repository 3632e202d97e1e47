package io.quorate.e2e.http;

import static org.junit.jupiter.api.Assertions.assertEquals;

import io.quorate.e2e.framework.Binaries;
import io.quorate.e2e.framework.Member;

import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Tests that the console follows changes of users and roles that are made elsewhere. */
@Tag("nightly")
final class ConsoleAccountsIT extends ConsoleFixture {
    @Test
    void screenAndSessionFollowAuthenticationAndRoles() {
        Member member = members.start("m", Binaries.quorate(), "--bcrypt-cost=4");
        open(member, "access").awaitText("Authentication is disabled");
        JsonClient root = enableAuth(member);
        browser.awaitText(".login", "Authentication has been enabled");
        logIn("alice").awaitText("read /app/…");

        root.post("/v3/auth/user/grant", "{'user':'alice','role':'root'}");
        browser.awaitText("nav", "Maintenance").clickOn("[aria-label='Password: root']");
        browser.awaitText("dialog", "The tokens of root");
        confirm("Cancel").type("[aria-label=Key]", "/other").awaitText("alice can write");

        root.post("/v3/auth/user/add", "{'name':'bob','options':{'no_password':true}}");
        browser.clickOn("[aria-label='Password: bob']").awaitText("dialog", "cannot get one");
        root.post("/v3/auth/user/delete", "{'name':'bob'}");
        confirm("Close").awaitAbsent("[aria-label='Password: bob']");

        root.post("/v3/auth/user/revoke", "{'name':'alice','role':'root'}");
        browser.awaitText("alice cannot write").awaitAbsent("[href='#maintenance']");
        assertEquals("Password…", browser.text("main button"));
    }

    @Test
    void loginFormSaysWhyTheSessionHasEnded() {
        Member member = members.start("m", Binaries.quorate(), "--bcrypt-cost=4");
        JsonClient root = enableAuth(member);
        String changePassword = "{'name':'alice','password':'" + PASSWORD + "'}";
        open(member, "access");
        logIn("alice");
        root.post("/v3/auth/user/changepw", changePassword);
        browser.awaitText(".login", "Your session has ended");

        logIn("alice").click("Password…").type("[name=currentPassword]", PASSWORD);
        browser.type("[name=newPassword]", PASSWORD)
                .type("[name=repeated]", PASSWORD)
                .click("Change");
        browser.awaitText(".login", "Your password was changed");

        logIn("alice").click("Keys").awaitText("No keys to show");
        holdRequests("query/session");
        root.post("/v3/auth/user/changepw", changePassword);
        browser.click("Log out").awaitText(".login", "had already ended");
        assertEquals("", browser.text(".login .warn"));
    }

    @Test
    void idlePageDoesNotKeepItsTokenAlive() {
        Member member = members.start("m", Binaries.quorate(), "--bcrypt-cost=4");
        enableAuth(member);
        open(member, "keys");
        logIn("alice").awaitText("No keys to show");
        interceptRequests(
                "(send, url, options) => (window.idleHeartbeats = url === 'heartbeat' ? (window.idleHeartbeats ?? 0) + 1 : 0, send(url, options))");
        browser.awaitTrue("window.idleHeartbeats >= 3");
    }
}
