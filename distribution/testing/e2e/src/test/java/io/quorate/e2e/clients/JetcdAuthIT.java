package io.quorate.e2e.clients;

import static io.quorate.e2e.clients.JetcdScenario.bytes;

import io.etcd.jetcd.Auth;
import io.etcd.jetcd.ByteSequence;
import io.etcd.jetcd.Client;
import io.etcd.jetcd.KV;
import io.etcd.jetcd.auth.AuthRoleGetResponse;
import io.etcd.jetcd.auth.AuthRoleListResponse;
import io.etcd.jetcd.auth.AuthUserGetResponse;
import io.etcd.jetcd.auth.AuthUserListResponse;
import io.etcd.jetcd.auth.Permission.Type;
import io.quorate.e2e.framework.Members;

import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;

/** Compares jetcd's user, role and authenticated requests on Quorate and etcd. */
@Tag("ci")
final class JetcdAuthIT {
    private static final ByteSequence ROOT = bytes("root");
    private static final ByteSequence ANN = bytes("ann");
    private static final ByteSequence READER = bytes("reader");
    private static final ByteSequence A = bytes("a");
    private static final ByteSequence C = bytes("c");
    private static final ByteSequence PASSWORD = bytes("secret");

    @RegisterExtension final Members members = Members.perTest();

    @Test
    @Tag("AU-01")
    @Tag("AU-02")
    @Tag("AU-05")
    @Tag("AU-07")
    @Tag("AU-08")
    @Tag("AU-11")
    @Tag("AU-12")
    @Tag("AU-14")
    @Tag("AU-16")
    @Tag("AU-18")
    void authResponsesMatchEtcd() throws Exception {
        JetcdScenario.assertTranscript(
                members,
                """
                enable without root failed: etcdserver: root user does not exist
                add user root: done
                add user ann: done
                add user ann again failed: etcdserver: user name already exists
                add role root: done
                add role reader: done
                grant root: done
                grant reader: done
                grant unknown failed: etcdserver: role name not found
                grant read permission: done
                grant write permission: done
                reader: [READ a..c, WRITE c..d]
                ann: [reader]
                unknown failed: etcdserver: user name not found
                users: [ann, root]
                roles: [reader, root]
                enable: done
                put without credentials failed: INVALID_ARGUMENT: etcdserver: user name is empty
                get with wrong password failed: UNAUTHENTICATED
                root puts: done
                ann reads a: 0
                ann puts a failed: PERMISSION_DENIED: etcdserver: permission denied
                ann puts c: done
                ann reads c failed: PERMISSION_DENIED: etcdserver: permission denied
                ann adds a user failed: etcdserver: permission denied
                revoke missing permission failed: etcdserver: permission is not granted to the role
                revoke read permission: done
                ann reads a failed: PERMISSION_DENIED: etcdserver: permission denied
                ann puts c: done
                revoke reader: done
                ann puts c failed: PERMISSION_DENIED: etcdserver: permission denied
                new password: done
                delete role: done
                delete user: done
                users: [root]
                roles: [root]
                disable: done
                put with auth disabled: done
                """,
                JetcdAuthIT::runAuthScenario);
    }

    private static void runAuthScenario(JetcdScenario scenario) {
        Auth auth = scenario.client().getAuthClient();
        scenario.recordResponse("enable without root", auth.authEnable(), _ -> "done");
        createUsersAndRoles(scenario, auth);
        scenario.recordResponse("enable", auth.authEnable(), _ -> "done");
        scenario.recordResponse(
                "put without credentials", scenario.client().getKVClient().put(A, A), _ -> "done");
        try (Client root = connectAs(scenario, ROOT, PASSWORD);
                Client ann = connectAs(scenario, ANN, PASSWORD);
                Client wrongPasswordClient = connectAs(scenario, ANN, bytes("wrong"))) {
            scenario.recordResponse(
                    "get with wrong password",
                    wrongPasswordClient.getKVClient().get(A),
                    _ -> "done");
            scenario.recordResponse("root puts", root.getKVClient().put(C, C), _ -> "done");
            accessKeys(scenario, ann.getKVClient());
            scenario.recordResponse(
                    "ann adds a user", ann.getAuthClient().userAdd(A, A), _ -> "done");
            revokePermissions(scenario, root.getAuthClient(), ann.getKVClient());
            scenario.recordResponse("disable", root.getAuthClient().authDisable(), _ -> "done");
        }
        scenario.recordResponse(
                "put with auth disabled", scenario.client().getKVClient().put(A, A), _ -> "done");
    }

    private static void createUsersAndRoles(JetcdScenario scenario, Auth auth) {
        for (ByteSequence user : new ByteSequence[] {ROOT, ANN}) {
            scenario.recordResponse("add user " + user, auth.userAdd(user, PASSWORD), _ -> "done");
        }
        scenario.recordResponse("add user ann again", auth.userAdd(ANN, PASSWORD), _ -> "done");
        for (ByteSequence role : new ByteSequence[] {ROOT, READER}) {
            scenario.recordResponse("add role " + role, auth.roleAdd(role), _ -> "done");
        }
        scenario.recordResponse("grant root", auth.userGrantRole(ROOT, ROOT), _ -> "done");
        scenario.recordResponse("grant reader", auth.userGrantRole(ANN, READER), _ -> "done");
        scenario.recordResponse("grant unknown", auth.userGrantRole(ANN, A), _ -> "done");
        scenario.recordResponse(
                "grant read permission",
                auth.roleGrantPermission(READER, A, C, Type.READ),
                _ -> "done");
        scenario.recordResponse(
                "grant write permission",
                auth.roleGrantPermission(READER, C, bytes("d"), Type.WRITE),
                _ -> "done");
        scenario.recordResponse("reader", auth.roleGet(READER), JetcdAuthIT::format);
        scenario.recordResponse("ann", auth.userGet(ANN), AuthUserGetResponse::getRoles);
        scenario.recordResponse("unknown", auth.userGet(A), AuthUserGetResponse::getRoles);
        scenario.recordResponse("users", auth.userList(), AuthUserListResponse::getUsers);
        scenario.recordResponse("roles", auth.roleList(), AuthRoleListResponse::getRoles);
    }

    private static void accessKeys(JetcdScenario scenario, KV annKv) {
        scenario.recordResponse("ann reads a", annKv.get(A), response -> response.getCount());
        scenario.recordResponse("ann puts a", annKv.put(A, A), _ -> "done");
        scenario.recordResponse("ann puts c", annKv.put(C, A), _ -> "done");
        scenario.recordResponse("ann reads c", annKv.get(C), response -> response.getCount());
    }

    private static void revokePermissions(JetcdScenario scenario, Auth rootAuth, KV annKv) {
        scenario.recordResponse(
                "revoke missing permission",
                rootAuth.roleRevokePermission(READER, bytes("b"), C),
                _ -> "done");
        scenario.recordResponse(
                "revoke read permission", rootAuth.roleRevokePermission(READER, A, C), _ -> "done");
        scenario.recordResponse("ann reads a", annKv.get(A), response -> response.getCount());
        scenario.recordResponse("ann puts c", annKv.put(C, A), _ -> "done");
        scenario.recordResponse("revoke reader", rootAuth.userRevokeRole(ANN, READER), _ -> "done");
        scenario.recordResponse("ann puts c", annKv.put(C, A), _ -> "done");
        scenario.recordResponse("new password", rootAuth.userChangePassword(ANN, A), _ -> "done");
        scenario.recordResponse("delete role", rootAuth.roleDelete(READER), _ -> "done");
        scenario.recordResponse("delete user", rootAuth.userDelete(ANN), _ -> "done");
        scenario.recordResponse("users", rootAuth.userList(), AuthUserListResponse::getUsers);
        scenario.recordResponse("roles", rootAuth.roleList(), AuthRoleListResponse::getRoles);
    }

    private static Client connectAs(
            JetcdScenario scenario, ByteSequence user, ByteSequence password) {
        return Client.builder().endpoints(scenario.uri()).user(user).password(password).build();
    }

    private static String format(AuthRoleGetResponse role) {
        return role.getPermissions().stream()
                .map(permission ->
                        permission.getPermType()
                                + " "
                                + permission.getKey()
                                + ".."
                                + permission.getRangeEnd())
                .toList()
                .toString();
    }
}
