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
final class JetcdAuthIT {
    private static final ByteSequence ROOT = bytes("root");
    private static final ByteSequence ANN = bytes("ann");
    private static final ByteSequence READER = bytes("reader");
    private static final ByteSequence A = bytes("a");
    private static final ByteSequence C = bytes("c");
    private static final ByteSequence PASSWORD = bytes("secret");

    @RegisterExtension final Members members = Members.perTest();

    @Test
    @Tag("GS-18")
    @Tag("AU-01")
    @Tag("AU-02")
    @Tag("AU-04")
    @Tag("AU-05")
    @Tag("AU-07")
    @Tag("AU-08")
    @Tag("AU-10")
    @Tag("AU-11")
    @Tag("AU-12")
    @Tag("AU-13")
    @Tag("AU-14")
    @Tag("AU-16")
    @Tag("AU-18")
    void authResponsesMatchEtcd() throws Exception {
        JetcdScenario.check(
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
                permit to read: done
                permit to write: done
                reader: [READ a..c, WRITE c..d]
                ann: [reader]
                unknown failed: etcdserver: user name not found
                users: [ann, root]
                roles: [reader, root]
                enable: done
                nobody puts failed: INVALID_ARGUMENT: etcdserver: user name is empty
                stranger reads failed: UNAUTHENTICATED
                root puts: done
                ann reads a: 0
                ann puts a failed: PERMISSION_DENIED: etcdserver: permission denied
                ann puts c: done
                ann reads c failed: PERMISSION_DENIED: etcdserver: permission denied
                ann adds a user failed: etcdserver: permission denied
                forbid to read b failed: etcdserver: permission is not granted to the role
                forbid to read: done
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
                anybody puts: done
                """,
                JetcdAuthIT::runAuthScenario);
    }

    private static void runAuthScenario(JetcdScenario scenario) {
        Auth auth = scenario.client().getAuthClient();
        scenario.print("enable without root", auth.authEnable(), _ -> "done");
        prepare(scenario, auth);
        scenario.print("enable", auth.authEnable(), _ -> "done");
        scenario.print("nobody puts", scenario.client().getKVClient().put(A, A), _ -> "done");
        try (Client root = client(scenario, ROOT, PASSWORD);
                Client ann = client(scenario, ANN, PASSWORD);
                Client wrongPassword = client(scenario, ANN, bytes("wrong"))) {
            scenario.print("stranger reads", wrongPassword.getKVClient().get(A), _ -> "done");
            scenario.print("root puts", root.getKVClient().put(C, C), _ -> "done");
            accessKeys(scenario, ann.getKVClient());
            scenario.print("ann adds a user", ann.getAuthClient().userAdd(A, A), _ -> "done");
            revokePermissions(scenario, root.getAuthClient(), ann.getKVClient());
            scenario.print("disable", root.getAuthClient().authDisable(), _ -> "done");
        }
        scenario.print("anybody puts", scenario.client().getKVClient().put(A, A), _ -> "done");
    }

    private static void prepare(JetcdScenario scenario, Auth auth) {
        for (ByteSequence user : new ByteSequence[] {ROOT, ANN}) {
            scenario.print("add user " + user, auth.userAdd(user, PASSWORD), _ -> "done");
        }
        scenario.print("add user ann again", auth.userAdd(ANN, PASSWORD), _ -> "done");
        for (ByteSequence role : new ByteSequence[] {ROOT, READER}) {
            scenario.print("add role " + role, auth.roleAdd(role), _ -> "done");
        }
        scenario.print("grant root", auth.userGrantRole(ROOT, ROOT), _ -> "done");
        scenario.print("grant reader", auth.userGrantRole(ANN, READER), _ -> "done");
        scenario.print("grant unknown", auth.userGrantRole(ANN, A), _ -> "done");
        scenario.print(
                "permit to read", auth.roleGrantPermission(READER, A, C, Type.READ), _ -> "done");
        scenario.print(
                "permit to write",
                auth.roleGrantPermission(READER, C, bytes("d"), Type.WRITE),
                _ -> "done");
        scenario.print("reader", auth.roleGet(READER), JetcdAuthIT::show);
        scenario.print("ann", auth.userGet(ANN), AuthUserGetResponse::getRoles);
        scenario.print("unknown", auth.userGet(A), AuthUserGetResponse::getRoles);
        scenario.print("users", auth.userList(), AuthUserListResponse::getUsers);
        scenario.print("roles", auth.roleList(), AuthRoleListResponse::getRoles);
    }

    private static void accessKeys(JetcdScenario scenario, KV ann) {
        scenario.print("ann reads a", ann.get(A), response -> response.getCount());
        scenario.print("ann puts a", ann.put(A, A), _ -> "done");
        scenario.print("ann puts c", ann.put(C, A), _ -> "done");
        scenario.print("ann reads c", ann.get(C), response -> response.getCount());
    }

    private static void revokePermissions(JetcdScenario scenario, Auth root, KV ann) {
        scenario.print(
                "forbid to read b", root.roleRevokePermission(READER, bytes("b"), C), _ -> "done");
        scenario.print("forbid to read", root.roleRevokePermission(READER, A, C), _ -> "done");
        scenario.print("ann reads a", ann.get(A), response -> response.getCount());
        scenario.print("ann puts c", ann.put(C, A), _ -> "done");
        scenario.print("revoke reader", root.userRevokeRole(ANN, READER), _ -> "done");
        scenario.print("ann puts c", ann.put(C, A), _ -> "done");
        scenario.print("new password", root.userChangePassword(ANN, A), _ -> "done");
        scenario.print("delete role", root.roleDelete(READER), _ -> "done");
        scenario.print("delete user", root.userDelete(ANN), _ -> "done");
        scenario.print("users", root.userList(), AuthUserListResponse::getUsers);
        scenario.print("roles", root.roleList(), AuthRoleListResponse::getRoles);
    }

    private static Client client(JetcdScenario scenario, ByteSequence user, ByteSequence password) {
        return Client.builder().endpoints(scenario.uri()).user(user).password(password).build();
    }

    private static String show(AuthRoleGetResponse role) {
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
