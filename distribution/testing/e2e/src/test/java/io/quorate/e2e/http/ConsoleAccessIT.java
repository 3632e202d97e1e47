package io.quorate.e2e.http;

import static io.quorate.e2e.http.JsonClient.base64;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;

import io.quorate.e2e.framework.Binaries;
import io.quorate.e2e.framework.Cluster;
import io.quorate.e2e.framework.Member;
import io.quorate.testing.Wait;

import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Optional;

/** Tests that access through the console ends when it should. */
@Tag("ci")
final class ConsoleAccessIT extends ConsoleFixture {
    private Member member;
    private JsonClient root;

    private void start(String tokenType) throws IOException {
        member = members.start("m", Binaries.quorate(), "--bcrypt-cost=4", tokenFlag(tokenType));
        root = enableAuth(member);
    }

    private String tokenFlag(String type) throws IOException {
        Path key = Files.writeString(members.newDirectory("jwt").resolve("key"), "k".repeat(32));
        return "--auth-token="
                + (type.equals("jwt") ? "jwt,sign-method=HS256,ttl=1h,priv-key=" + key : type);
    }

    @Test
    void watchWithASimpleTokenSurvivesARestartButNotTheEndOfAccess() throws IOException {
        checkWatchAndLogout("simple");
    }

    @Test
    @Tag("nightly")
    void watchWithAJwtSurvivesARestartButNotTheEndOfAccess() throws IOException {
        checkWatchAndLogout("jwt");
    }

    private void checkWatchAndLogout(String tokenType) throws IOException {
        start(tokenType);
        open(member, "watch");
        logIn("alice").awaitText(".badge", "live");
        member.stop();
        browser.awaitText(".badge", "reconnecting");
        member.start();
        root = root.logIn("root", PASSWORD);
        root.put("/app/missed", "v");
        // A restart may end the token.
        browser.awaitCondition(
                "the watch resumes",
                () -> {
                    if (!browser.text(".login").isEmpty()) logIn("alice");
                    return browser.text("tbody").contains("/app/missed");
                });

        root.post("/v3/auth/user/changepw", "{'name':'alice','password':'%s'}", PASSWORD);
        root.logIn("root", PASSWORD).put("/app/later", "v");
        browser.awaitText("Log in to");
        assertFalse(pageText().contains("/app/later"));

        interceptRequests(
                "(send, url, options) => (window.token = options.headers.Authorization ?? window.token, send(url, options))");
        logIn("alice").awaitText("tbody", "/app/later");
        var page = new JsonClient(member, (String) browser.eval("token"));
        assertEquals(Optional.of("v"), page.get("/app/later"));
        browser.click("Log out").awaitText("Log in to");
        Wait.until(() ->
                page.send("/v3/kv/range", "{'key':'%s'}", base64("/app/later")).statusCode()
                        == 401);
        assertFalse(pageText().contains("/app/later"));
    }

    @Test
    void jwtStaysRevokedOnAMemberThatCatchesUpBySnapshotAndAfterARestart() throws IOException {
        var cluster = new Cluster(members, Binaries.quorate());
        String tokens = tokenFlag("jwt");
        for (String name : List.of("m1", "m2", "m3")) {
            cluster.withMember(
                    name,
                    "--bcrypt-cost=4",
                    tokens,
                    "--snapshot-count=1",
                    "--snapshot-catchup-entries=1");
        }
        member = cluster.start().awaitLeader();
        Member peer = cluster.anyMemberExcept(member);
        root = enableAuth(member);
        String otherToken = root.logIn("alice", PASSWORD).token();
        String token = openAsAlice();
        assertEquals(200, readStatus(peer, token));
        peer.kill();

        browser.click("Log out")
                .awaitText("Log in to")
                .awaitCondition(
                        "the logout is confirmed",
                        () -> (Boolean) browser.eval("window.logoutStatus === 200"));
        assertEquals("", browser.text(".login .warn"));
        for (int i = 0; i < 100; i++) root.put("/filler", "v");
        peer.start();
        Wait.until(() -> readStatus(peer, otherToken) == 200);
        peer.awaitLog("received database snapshot");
        assertEquals(401, readStatus(peer, token));

        member.stop();
        member.start();
        Wait.until(() -> readStatus(member, otherToken) == 200);
        assertEquals(401, readStatus(member, token));

        openAsAlice();
        member.pause();
        browser.click("Log out").awaitText("Waiting for the cluster to confirm the logout");
        member.kill();
        browser.awaitText("the cluster has not confirmed");
    }

    @Test
    @Tag("nightly")
    void logoutThatTheLogCouldNotTakeReachesTheOtherMembersLater() throws IOException {
        var cluster = new Cluster(members, Binaries.quorate());
        String tokens = tokenFlag("jwt");
        cluster.withMember("m1", "--bcrypt-cost=4", tokens);
        cluster.withMember("m2", "--bcrypt-cost=4", tokens);
        cluster.withMember("m3", "--bcrypt-cost=4", tokens, "--transport=rafthttp");
        cluster.start().awaitLeader();
        member = cluster.member("m1");
        Member peer = cluster.member("m3");
        enableAuth(member);
        String token = openAsAlice();
        browser.click("Log out").awaitText("Only this member has revoked the token");
        assertEquals(200, readStatus(peer, token));

        peer.stop();
        peer.removeFlags("--transport").addFlags("--transport=tcp").start();

        Wait.until(() -> readStatus(peer, token) == 401);
    }

    @Test
    @Tag("nightly")
    void atProtocolVersion0LogoutIsLocalAndOnlyRootChangesPasswords() throws IOException {
        member =
                members.start(
                        "m",
                        Binaries.quorate(),
                        "--bcrypt-cost=4",
                        tokenFlag("jwt"),
                        "--transport=rafthttp");
        enableAuth(member);
        String token = openAsAlice();
        submitOwnPassword(PASSWORD).awaitText("Ask a user with the role root");
        confirm("Cancel").click("Log out").awaitText("Only this member has revoked the token");
        assertEquals(401, readStatus(member, token));
    }

    @Test
    void userChangesOwnPasswordOnlyInTheConsoleAndWithTheCurrentOne() throws IOException {
        start("simple");
        var alice = new JsonClient(member, openAsAlice());
        assertEquals(
                403,
                alice.send("/v3/auth/user/changepw", "{'name':'alice','password':'x'}")
                        .statusCode());
        submitOwnPassword("wrong").awaitText("The current password is wrong");
        confirm("Cancel");

        submitOwnPassword(PASSWORD).awaitText("Log in to");

        assertEquals(401, readStatus(member, alice.token()));
        submitLogin("alice", PASSWORD).awaitText("authentication failed");
        submitLogin("alice", "new").awaitAbsent(".login");
    }

    /** Returns the page's token. */
    private String openAsAlice() {
        open(member, "access");
        interceptRequests(
                "async (send, url, options) => { window.token = options.headers.Authorization ?? window.token; const response = await send(url, options); if (url === 'query/logout') window.logoutStatus = response.status; return response; }");
        logIn("alice").awaitText("Password…");
        return (String) browser.eval("token");
    }

    private static Browser submitOwnPassword(String current) {
        return browser.click("Password…")
                .type("[name=currentPassword]", current)
                .type("[name=newPassword]", "new")
                .type("[name=repeated]", "new")
                .click("Change");
    }

    /** Returns the HTTP status of a linearizable read. */
    private static int readStatus(Member member, String token) {
        return new JsonClient(member, token)
                .send("/v3/kv/range", "{'key':'%s'}", base64("/app/a"))
                .statusCode();
    }

    /** Includes what is hidden behind the login form. */
    private static String pageText() {
        return (String) browser.eval("document.body.textContent");
    }

    @Test
    @Tag("nightly")
    void screensFollowTheUserAndTheCurrentRoles() throws IOException {
        start("simple");
        checkNextUserSeesNothingOfThePreviousOne();
        checkReaderIsOfferedNoChanges();
        checkRoleDialogUsesCurrentRoles();

        browser.click("Log out").awaitText("Log in to");
        root.post("/v3/auth/disable", "{}");
        browser.awaitAbsent(".login").awaitText("footer", "Auth disabled");
    }

    private void checkNextUserSeesNothingOfThePreviousOne() {
        root.put("/secret", "only for root");
        open(member, "keys=/secret");
        logIn("root").awaitText(".added", "only for root").awaitText(".tree", "/secret");
        root.post("/v3/auth/user/changepw", "{'name':'root','password':'%s'}", PASSWORD);
        root = root.logIn("root", PASSWORD);
        interceptRequests(
                "(send, url, options) => url === 'query/session' && !window.isRepaired ? Promise.reject() : send(url, options)");
        browser.click("Refresh");
        submitLogin("alice", PASSWORD).awaitText(".login", "Cannot reach the member");
        assertFalse(browser.text("body").contains("only for root"));

        browser.eval("window.isRepaired = true");
        logIn("alice").awaitText("permission denied");
        assertFalse(pageText().contains("only for root"));
    }

    private void checkReaderIsOfferedNoChanges() {
        root.grantLease(0xa1);
        root.put("/app/lock/a1", "", 0xa1);
        browser.click("Leases & locks")
                .awaitText("holder lease a1")
                .awaitText("1 h 0 min /app/lock/a1");
        assertEquals("New lease…", browser.text("main button"));
    }

    private void checkRoleDialogUsesCurrentRoles() {
        browser.click("Log out").awaitText("Log in to");
        root.post("/v3/auth/user/add", "{'name':'alice ','password':'x'}");
        logIn("root").click("Users & roles").awaitText("alice\\x20");
        assertTablesFitAPhone();
        root.post("/v3/auth/role/add", "{'name':'new'}");
        root.post("/v3/auth/user/grant", "{'user':'alice','role':'new'}");
        browser.clickOn("[aria-label='Roles: alice']").awaitText("label:has(:checked)", "app new");
        browser.clickOn("[name=role1]");
        root.post("/v3/auth/user/grant", "{'user':'alice','role':'root'}");
        browser.click("Save")
                .awaitText("nothing was saved")
                .awaitText("label:has(:checked)", "app root");
        browser.clickOn("[name=role2]");
        confirm("Save");
        assertEquals(
                List.of("app"), root.post("/v3/auth/user/get", "{'name':'alice'}").get("roles"));

        browser.clickOn("[aria-label='Roles: root']").awaitText("label:has(:disabled)", "root");
        confirm("Cancel").clickOn("[aria-label='Password: alice']");
        browser.type("[name=newPassword]", "x".repeat(73)).type("[name=repeated]", "x".repeat(73));
        browser.click("Change").awaitText("at most 72 bytes");
        confirm("Cancel");
    }
}
