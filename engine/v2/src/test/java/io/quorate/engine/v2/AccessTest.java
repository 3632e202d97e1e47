package io.quorate.engine.v2;

import static org.junit.jupiter.api.Assertions.assertEquals;

import io.quorate.engine.state.AuthCommand;
import io.quorate.engine.tokens.Passwords;

import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

import java.util.List;

/** The v2 API while users and roles of v3 are on. */
@Timeout(60)
class AccessTest {
    private final TestMember member = new TestMember();

    @AfterEach
    void stop() {
        member.close();
    }

    /** The users "root", and "u" without any role. */
    private void enableV3() {
        Passwords passwords = new Passwords(Passwords.COST_MIN);
        List.of(
                        new AuthCommand.UserAdd("root", passwords.hash("r"), false),
                        new AuthCommand.UserAdd("u", passwords.hash("p"), false),
                        new AuthCommand.RoleAdd("root"),
                        new AuthCommand.UserGrantRole("root", "root"),
                        new AuthCommand.Enable())
                .forEach(command -> member.node.propose(command).join());
    }

    private int status(String request) {
        return member.send(request).head.status();
    }

    @Test
    void onlyRootOfV3GetsIn() {
        enableV3();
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
            assertEquals(401, status(request.formatted("")), request);
            assertEquals(401, status(request.formatted("@u:p")), request);
            assertEquals(401, status(request.formatted("@root:wrong")), request);
            assertEquals(2, status(request.formatted("@root:r")) / 100, request);
        }
    }

    @Test
    void usersOfV2GetInOnceTheirsIsOnAndGuestsDoNot() {
        enableV3();
        member.send("PUT@root:r /v2/auth/users/root {\"user\":\"root\",\"password\":\"2\"}");
        member.send("PUT@root:r /v2/auth/users/x {\"user\":\"x\",\"password\":\"2\"}");
        assertEquals(401, status("GET@root:2 /v2/keys"));
        assertEquals(200, status("PUT@root:r /v2/auth/enable"));
        assertEquals(201, status("PUT@root:2 /v2/keys/a value=1"));
        assertEquals(200, status("PUT@root:r /v2/keys/a value=1"));
        assertEquals(401, status("PUT@x:2 /v2/keys/a value=1"));
        assertEquals(401, status("GET /v2/keys/a"));
    }

    @Test
    @Tag("VE-11")
    void aClientThatMayNotIsToldToLogIn() {
        enableV3();
        assertEquals(
                """
                {"errorCode":110,"message":"The request requires user authentication",\
                "cause":"Insufficient credentials","index":0}
                """,
                member.send("GET /v2/keys/a").body());
    }

    @Test
    void aWaitEndsWhenItsClientMayNoLongerRead() throws Exception {
        TestMember.Reply waiting = member.send("GET /v2/keys/a?wait=true");
        enableV3();
        member.send("PUT@root:r /v2/keys/a value=secret");
        assertEquals("END", waiting.next());
    }
}
