package io.quorate.engine.simulator.cluster;

import io.quorate.engine.node.Node;
import io.quorate.engine.state.command.AuthCommand;
import io.quorate.engine.state.model.Caller;
import io.quorate.engine.state.model.Permission;

import java.util.random.RandomGenerator;

/**
 * Randomly changes users and roles, and enables and disables authentication. Many commands are
 * rejected, which must happen identically on all members. Also supplies the credentials of the
 * other clients.
 */
final class AuthWorkload {
    private static final byte[] NO_RANGE_END = {};
    private static final String PASSWORD_HASH = "aGFzaA==";
    private static final int USERS = 3;

    private final SimulatedCluster cluster;
    private final RandomGenerator random;
    private boolean stopped;
    private long acknowledgedCount;
    private int loginCount;

    AuthWorkload(SimulatedCluster cluster) {
        this.cluster = cluster;
        this.random = cluster.random();
    }

    void start() {
        if (cluster.settings().authIntervalNanos() > 0) {
            scheduleNext();
        }
    }

    void stop() {
        stopped = true;
    }

    /** Returns the number of acknowledged commands. */
    long acknowledgedCount() {
        return acknowledgedCount;
    }

    /**
     * Returns a client's credentials at a member. They usually have the current auth revision, as
     * with a simple token, and occasionally a stale one, as with a JWT.
     */
    Caller caller(int client, Node node) {
        if (!node.state().auth().enabled()) {
            return Caller.ANONYMOUS;
        }
        long revision = node.state().auth().revision();
        return new Caller(
                userName(client % USERS), random.nextInt(20) == 0 ? revision - 1 : revision);
    }

    private static String userName(int number) {
        return "u" + number;
    }

    private void scheduleNext() {
        cluster.scheduler()
                .schedule(
                        1 + random.nextLong(2 * cluster.settings().authIntervalNanos()),
                        new NextAction(this));
    }

    private record NextAction(AuthWorkload workload) implements EventScheduler.Action {
        @Override
        public void run() {
            workload.proposeRandomCommand();
        }

        @Override
        public String toString() {
            return "auth workload: next action";
        }
    }

    private void proposeRandomCommand() {
        if (stopped) {
            return;
        }
        NodeIncarnation incarnation = cluster.randomIncarnation();
        if (incarnation != null) {
            cluster.scheduler()
                    .schedule(
                            0, incarnation, new ProposeCommand(this, incarnation, randomCommand()));
        }
        scheduleNext();
    }

    private record ProposeCommand(
            AuthWorkload workload, NodeIncarnation incarnation, AuthCommand command)
            implements EventScheduler.Action {
        @Override
        public void run() {
            Node node = incarnation.node();
            node.kv()
                    .propose(command, node.state().auth().root())
                    .whenComplete((result, thrown) -> {
                        if (thrown == null) {
                            workload.acknowledgedCount++;
                        }
                    });
        }

        @Override
        public String toString() {
            return "auth workload at %s: %s".formatted(incarnation, command);
        }
    }

    /**
     * Returns a random command. Additions are more likely than deletions, so that there is
     * something to delete.
     */
    private AuthCommand randomCommand() {
        String user = userName(random.nextInt(USERS));
        String role = "r" + random.nextInt(2);
        return switch (random.nextInt(26)) {
            case 0, 1, 2 -> new AuthCommand.UserAdd("root", PASSWORD_HASH, false);
            case 3, 4, 5 -> new AuthCommand.UserGrantRole("root", "root");
            case 6, 7, 8 -> new AuthCommand.Enable();
            case 9 -> new AuthCommand.Disable();
            case 10, 11 -> new AuthCommand.UserAdd(user, PASSWORD_HASH, random.nextInt(4) == 0);
            case 12 -> new AuthCommand.UserDelete(random.nextInt(4) == 0 ? "root" : user);
            case 13, 14 -> new AuthCommand.RoleAdd(role);
            case 15 -> new AuthCommand.RoleDelete(role);
            case 16, 17, 18 -> new AuthCommand.UserGrantRole(user, role);
            case 19 -> new AuthCommand.UserRevokeRole(user, role);
            case 20, 21, 22 -> new AuthCommand.RoleGrantPermission(role, randomPermission());
            case 23 ->
                    new AuthCommand.RoleRevokePermission(
                            role, RegisterWorkload.bytes("k"), RegisterWorkload.bytes("l"));
            case 24 -> new AuthCommand.UserChangePassword(user, "bmV3");
            default -> new AuthCommand.Authenticate(user, "login" + ++loginCount);
        };
    }

    /** Returns a permission that usually covers all keys of the workload. */
    private Permission randomPermission() {
        int type = random.nextInt(3) == 0 ? random.nextInt(2) : Permission.READWRITE;
        byte[] key = RegisterWorkload.bytes("k");
        return switch (random.nextInt(4)) {
            case 0 -> new Permission(type, RegisterWorkload.bytes("k0"), NO_RANGE_END);
            case 1 -> new Permission(type, key, new byte[1]);
            default -> new Permission(type, key, RegisterWorkload.bytes("l"));
        };
    }
}
