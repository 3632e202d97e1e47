package io.quorate.engine.service.v2.auth;

import static org.junit.jupiter.api.Assertions.assertEquals;

import io.quorate.engine.auth.Passwords;
import io.quorate.engine.service.v2.V2Member;
import io.quorate.engine.state.command.AuthCommand;

import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

import java.util.List;

/** Tests v2 authorization, mainly while v3 auth is enabled. */
@Timeout(60)
class V2AuthorizerTest {
    @AutoClose private final V2Member member = new V2Member();

    /** Enables v3 auth with the users "root" and "u"; the latter has no role. */
    private void enableV3Auth() {
        Passwords passwords = new Passwords(Passwords.MIN_COST);
        List.of(
                        new AuthCommand.UserAdd("root", passwords.hash("r"), false),
                        new AuthCommand.UserAdd("u", passwords.hash("p"), false),
                        new AuthCommand.RoleAdd("root"),
                        new AuthCommand.UserGrantRole("root", "root"),
                        new AuthCommand.Enable())
                .forEach(command -> member.node.kv().propose(command).join());
    }

    private int sendAndGetStatus(String request) {
        return member.send(request).head.status();
    }

    @Test
    void onlyV3RootIsAuthorizedWithoutV2Auth() {
        enableV3Auth();
        for (String request :
                List.of(
                        "GET%s /v2/keys",
                        "PUT%s /v2/keys/a value=1",
                        "GET%s /v2/keys/a",
                        "DELETE%s /v2/keys/a",
                        "POST%s /v2/keys/q value=1",
                        "PUT%s /v2/keys/a%%20b value=1",
                        "GET%s /v2/keys/a?wait=true",
                        "GET%s /v2/members",
                        "GET%s /v2/machines",
                        "GET%s /v2/stats/store",
                        "GET%s /v2/auth/enable",
                        "PUT%s /v2/auth/users/x {\"user\":\"x\",\"password\":\"x\"}")) {
            assertEquals(401, sendAndGetStatus(request.formatted("")), request);
            assertEquals(401, sendAndGetStatus(request.formatted("@u:p")), request);
            assertEquals(401, sendAndGetStatus(request.formatted("@root:wrong")), request);
            assertEquals(2, sendAndGetStatus(request.formatted("@root:r")) / 100, request);
        }
    }

    @Test
    void v2UsersButNotGuestsAreAuthorizedOnceV2AuthIsEnabled() {
        enableV3Auth();
        member.send("PUT@root:r /v2/auth/users/root {\"user\":\"root\",\"password\":\"2\"}");
        member.send("PUT@root:r /v2/auth/users/x {\"user\":\"x\",\"password\":\"2\"}");
        assertEquals(401, sendAndGetStatus("GET@root:2 /v2/keys"));
        assertEquals(200, sendAndGetStatus("PUT@root:r /v2/auth/enable"));
        assertEquals(201, sendAndGetStatus("PUT@root:2 /v2/keys/a value=1"));
        assertEquals(200, sendAndGetStatus("PUT@root:r /v2/keys/a value=1"));
        assertEquals(401, sendAndGetStatus("PUT@x:2 /v2/keys/a value=1"));
        assertEquals(401, sendAndGetStatus("GET /v2/keys/a"));
    }

    /** Creates the v2 users "root" and "x", the latter with the role "all", and enables v2 auth. */
    private void createV2Accounts(String adminCredentials) {
        for (String request :
                List.of(
                        "PUT%s /v2/auth/users/root {\"user\":\"root\",\"password\":\"2\"}",
                        "PUT%s /v2/auth/roles/all"
                                + " {\"role\":\"all\",\"permissions\":{\"kv\":{\"read\":[\"/*\"],\"write\":[\"/*\"]}}}",
                        "PUT%s /v2/auth/users/x"
                                + " {\"user\":\"x\",\"password\":\"2\",\"roles\":[\"all\"]}",
                        "PUT%s /v2/auth/enable")) {
            assertEquals(2, sendAndGetStatus(request.formatted(adminCredentials)) / 100, request);
        }
        assertEquals(200, sendAndGetStatus("GET@x:2 /v2/keys/"));
    }

    private void assertV2AccountsGrantNothing() {
        for (String credentials : List.of("", "@root:2", "@x:2")) {
            for (String request :
                    List.of(
                            "GET%s /v2/keys/",
                            "PUT%s /v2/keys/a value=1",
                            "GET%s /v2/keys/a?wait=true",
                            "GET%s /v2/members",
                            "POST%s /v2/members {\"peerURLs\":[\"http://127.0.0.1:9\"]}",
                            "PUT%s /v2/members/1 {\"peerURLs\":[\"http://127.0.0.1:9\"]}",
                            "DELETE%s /v2/members/1",
                            "GET%s /v2/machines",
                            "GET%s /v2/stats/self",
                            "GET%s /v2/auth/users",
                            "PUT%s /v2/auth/users/y {\"user\":\"y\",\"password\":\"y\"}",
                            "DELETE%s /v2/auth/enable")) {
                assertEquals(
                        401,
                        sendAndGetStatus(request.formatted(credentials)),
                        request.formatted(credentials));
            }
        }
    }

    @Test
    void accountsCreatedBeforeV3AuthEnableGrantNothing() {
        createV2Accounts("");
        enableV3Auth();
        assertV2AccountsGrantNothing();

        member.node
                .kv()
                .propose(new AuthCommand.Disable(), member.node.state().auth().root())
                .join();
        assertEquals(200, sendAndGetStatus("GET@root:2 /v2/auth/users"));
    }

    @Test
    void accountsFromAnEarlierPeriodOfV3AuthGrantNothing() {
        enableV3Auth();
        createV2Accounts("@root:r");
        // Enabling auth while it is already enabled must not deactivate existing accounts.
        member.node
                .kv()
                .propose(new AuthCommand.RoleAdd("r"), member.node.state().auth().root())
                .join();
        member.node
                .kv()
                .propose(new AuthCommand.Enable(), member.node.state().auth().root())
                .join();
        assertEquals(200, sendAndGetStatus("GET@x:2 /v2/keys/"));

        member.node
                .kv()
                .propose(new AuthCommand.Disable(), member.node.state().auth().root())
                .join();
        member.node.kv().propose(new AuthCommand.Enable()).join();
        assertV2AccountsGrantNothing();
    }

    @Test
    void inactiveAccountsMustBeCreatedAgain() {
        createV2Accounts("");
        enableV3Auth();
        assertEquals(
                409,
                sendAndGetStatus(
                        "PUT@root:r /v2/auth/users/x {\"user\":\"x\",\"grant\":[\"root\"]}"));
        assertEquals(200, sendAndGetStatus("DELETE@root:r /v2/auth/users/x"));
        String user = "{\"user\":\"x\",\"password\":\"3\",\"roles\":[\"all\"]}";
        assertEquals(200, sendAndGetStatus("PUT@root:r /v2/auth/users/x " + user));
        assertEquals(200, sendAndGetStatus("GET@x:3 /v2/members"));
        assertEquals(
                401,
                sendAndGetStatus("GET@x:3 /v2/keys/"),
                "the role of the recreated user must still be inactive");

        assertEquals(200, sendAndGetStatus("DELETE@root:r /v2/auth/roles/all"));
        String role = "{\"role\":\"all\",\"permissions\":{\"kv\":{\"read\":[\"/*\"]}}}";
        assertEquals(201, sendAndGetStatus("PUT@root:r /v2/auth/roles/all " + role));
        assertEquals(
                200,
                sendAndGetStatus(
                        "PUT@root:r /v2/auth/users/x {\"user\":\"x\",\"password\":\"4\"}"));
        assertEquals(200, sendAndGetStatus("GET@x:4 /v2/keys/"));
    }

    @Test
    void v2GuestCannotRemoveMembersOrDisableAuth() {
        createV2Accounts("");
        assertEquals(201, sendAndGetStatus("PUT /v2/keys/a value=1"));
        assertEquals(200, sendAndGetStatus("GET /v2/members"));
        assertEquals(401, sendAndGetStatus("DELETE /v2/members/1"));
        assertEquals(401, sendAndGetStatus("DELETE /v2/auth/enable"));
    }

    @Test
    void accountNameWithSlashIsRejected() {
        createV2Accounts("");
        assertEquals(401, sendAndGetStatus("GET@/x:2 /v2/keys/"));
        assertEquals(
                400,
                sendAndGetStatus(
                        "PUT@root:2 /v2/auth/users/a%2Fb {\"user\":\"a/b\",\"password\":\"2\"}"));
    }

    @Test
    @Tag("VE-11")
    void unauthorizedKeyRequestReturnsErrorCode110() {
        enableV3Auth();
        assertEquals(
                """
                {"errorCode":110,"message":"The request requires user authentication",\
                "cause":"Insufficient credentials","index":0}
                """,
                member.send("GET /v2/keys/a").body());
    }

    @Test
    void watchEndsWhenReadPermissionIsLost() throws Exception {
        V2Member.RecordedResponse watch = member.send("GET /v2/keys/a?wait=true");
        enableV3Auth();
        member.send("PUT@root:r /v2/keys/a value=secret");
        assertEquals("END", watch.nextChunk());
    }
}
