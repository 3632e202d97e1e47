package io.quorate.e2e.cli;

import static org.junit.jupiter.api.Assertions.assertEquals;

import com.google.protobuf.ByteString;

import io.quorate.api.proto.DeleteRangeRequest;
import io.quorate.api.proto.LeaseGrantRequest;
import io.quorate.api.proto.LeaseLeasesRequest;
import io.quorate.api.proto.LeaseRevokeRequest;
import io.quorate.api.proto.PutRequest;
import io.quorate.api.proto.RangeRequest;
import io.quorate.e2e.framework.Binaries;
import io.quorate.e2e.framework.EtcdClient;
import io.quorate.e2e.framework.EtcdctlRunner;
import io.quorate.e2e.framework.Exec;
import io.quorate.e2e.framework.Member;
import io.quorate.e2e.framework.Members;
import io.quorate.e2e.framework.SessionScript;

import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.Nested;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.TestInstance;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.api.parallel.Execution;
import org.junit.jupiter.api.parallel.ExecutionMode;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.Arguments;
import org.junit.jupiter.params.provider.MethodSource;

import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.stream.Stream;

/**
 * Runs the same session scripts with etcd's and Quorate's etcdctl against etcd and Quorate. Exit
 * codes and output must be identical after normalization by {@link EtcdctlRunner}. The reference is
 * etcdctl 3.7 (or 3.4, where a session lists it) against etcd 3.7.
 *
 * <p>{@code -Dsession=NAME,NAME} runs only those sessions.
 */
@Tag("ci")
final class EtcdctlSessionIT {
    private static final List<String> SESSIONS =
            List.of(
                    "put",
                    "put-lease",
                    "get",
                    "get-print",
                    "get-stream",
                    "del",
                    "txn",
                    "txn-lease",
                    "txn-interactive",
                    "compaction",
                    "compaction-hash",
                    "lease",
                    "endpoint",
                    "alarm",
                    "member",
                    "member-change",
                    "admin",
                    "lock",
                    "auth",
                    "auth-status",
                    "usage",
                    "watch-canceled",
                    "help");

    /** IDs of the leases to which sessions attach keys. */
    private static final List<Long> LEASE_IDS = List.of(0x1234L, 0x5678L);

    private static final long TTL_SECONDS = 100_000;

    /** Both servers advertise this URL so that they derive the same IDs. It is never dialed. */
    private static final String PEER_URL = "http://127.0.0.1:2380";

    @RegisterExtension static final Members MEMBERS = Members.perClass();

    /** The version label of Quorate's etcdctl. */
    private static final String QUORATE_VERSION_LABEL = "quorate";

    private static final List<String> CLIENT_VERSIONS =
            List.of("3.4", "3.7", QUORATE_VERSION_LABEL);

    private static final boolean ALL_FORMATS = "all".equals(System.getProperty("session.formats"));

    private record Server(Member member, EtcdClient client) {}

    /**
     * A client and the server that it runs against. The first pairing in a list is the reference.
     */
    private record Pairing(EtcdctlRunner etcdctl, String server) {}

    /** Runs etcdctl 3.4, the oldest supported client, against both servers. */
    @Nested
    @Execution(ExecutionMode.CONCURRENT)
    @Tag("nightly")
    final class Etcdctl34Test extends SessionRunner {
        Etcdctl34Test() {
            super("3.4");
        }
    }

    /** Runs etcdctl 3.7 against both servers. */
    @Nested
    @Execution(ExecutionMode.CONCURRENT)
    final class Etcdctl37Test extends SessionRunner {
        Etcdctl37Test() {
            super("3.7");
        }
    }

    /** Runs Quorate's etcdctl against both servers. */
    @Nested
    @Execution(ExecutionMode.CONCURRENT)
    final class QuorateEtcdctlTest extends SessionRunner {
        QuorateEtcdctlTest() {
            super(QUORATE_VERSION_LABEL);
        }
    }

    /**
     * Runs the sessions with one client on dedicated servers. Several runners execute concurrently.
     */
    @TestInstance(TestInstance.Lifecycle.PER_CLASS)
    abstract static class SessionRunner {
        private final String client;

        /** The servers by name, each with a gRPC client for setup. */
        private final Map<String, Server> servers = new HashMap<>();

        SessionRunner(String client) {
            this.client = client;
        }

        Stream<Arguments> sessions() {
            String selection = System.getProperty("session", "");
            List<String> names = selection.isEmpty() ? SESSIONS : List.of(selection.split(","));
            return names.stream()
                    .map(SessionScript::read)
                    .filter(this::appliesTo)
                    .flatMap(session ->
                            formats(session).stream()
                                    .map(format -> Arguments.of(session.name(), format)));
        }

        /** Quorate's etcdctl also runs the sessions of etcdctl 3.7. */
        private boolean appliesTo(SessionScript session) {
            List<String> versions = session.clientVersions();
            return versions.contains(client)
                    || client.equals(QUORATE_VERSION_LABEL) && versions.contains("3.7");
        }

        /**
         * Returns one output format per session, rotated so that each client gets a different one,
         * or all formats with {@code -Dsession.formats=all}. The server's responses do not depend
         * on the format.
         */
        private List<String> formats(SessionScript session) {
            List<String> formats = session.formats();
            if (ALL_FORMATS) return formats;
            int rotation = SESSIONS.indexOf(session.name()) + CLIENT_VERSIONS.indexOf(client);
            return List.of(formats.get(Math.floorMod(rotation, formats.size())));
        }

        @AfterAll
        void closeClients() {
            servers.values().forEach(server -> server.client().close());
            servers.clear();
        }

        /**
         * Each pairing has its own server, so that all see the same revisions. Quorate's etcdctl
         * alternates between etcd and Quorate, and runs against both when all formats are enabled.
         */
        private List<Pairing> pairings(SessionScript session) {
            return switch (client) {
                case "3.4" -> {
                    EtcdctlRunner runner = new EtcdctlRunner(client, Binaries.etcdctl34());
                    yield List.of(new Pairing(runner, "etcd"), new Pairing(runner, "quorate"));
                }
                case "3.7" -> {
                    EtcdctlRunner runner = new EtcdctlRunner(client, Binaries.etcdctl37());
                    yield List.of(new Pairing(runner, "etcd"), new Pairing(runner, "quorate"));
                }
                default -> {
                    EtcdctlRunner quorateRunner =
                            new EtcdctlRunner(client, Binaries.quorateEtcdctl());
                    Pairing reference =
                            new Pairing(new EtcdctlRunner("3.7", Binaries.etcdctl37()), "etcd");
                    Pairing againstEtcd = new Pairing(quorateRunner, "etcd-for-quorate-etcdctl");
                    Pairing againstQuorate =
                            new Pairing(quorateRunner, "quorate-for-quorate-etcdctl");
                    if (ALL_FORMATS) yield List.of(reference, againstEtcd, againstQuorate);
                    boolean even = SESSIONS.indexOf(session.name()) % 2 == 0;
                    yield List.of(reference, even ? againstQuorate : againstEtcd);
                }
            };
        }

        private Server server(Pairing pairing) {
            return servers.computeIfAbsent(
                    pairing.server(),
                    name -> {
                        boolean isEtcd = name.startsWith("etcd");
                        Member member =
                                MEMBERS.start(
                                        name,
                                        isEtcd ? Binaries.etcd37() : Binaries.quorate(),
                                        "--initial-advertise-peer-urls=" + PEER_URL,
                                        "--initial-cluster=m1=" + PEER_URL);
                        return new Server(member, new EtcdClient(member));
                    });
        }

        @ParameterizedTest(name = "{0}, -w {1}")
        @MethodSource("sessions")
        @Execution(ExecutionMode.SAME_THREAD)
        @Tag("CT-06")
        @Tag("CT-07")
        @Tag("CT-08")
        @Tag("CT-14")
        void outputMatchesReference(String name, String format) throws Exception {
            SessionScript session = SessionScript.read(name);
            List<Pairing> pairings = pairings(session);
            boolean passed = false;
            // Hashes would include data left by other sessions.
            if (session.preconditions().contains("fresh")) stopServers();
            try {
                alignRevisions(pairings);
                for (Pairing pairing : pairings) {
                    resetStore(server(pairing).client(), session.preconditions());
                }
                for (SessionScript.Command command : session.commands()) {
                    assertSameOutput(pairings, session, format, command);
                }
                passed = true;
            } finally {
                // After a mismatch the stores may have diverged, which must not fail the next
                // session.
                if (!passed) stopServers();
            }
        }

        private void stopServers() {
            for (Server server : servers.values()) {
                server.client().close();
                server.member().kill();
            }
            servers.clear();
        }

        /**
         * Brings all stores to the same revision, because earlier sessions ran on only some of
         * them.
         */
        private void alignRevisions(List<Pairing> pairings) throws Exception {
            long maxRevision = 0;
            for (Pairing pairing : pairings) {
                maxRevision = Math.max(maxRevision, revision(server(pairing).client()));
            }
            PutRequest put =
                    PutRequest.newBuilder().setKey(ByteString.copyFromUtf8("catch-up")).build();
            for (Pairing pairing : pairings) {
                EtcdClient client = server(pairing).client();
                while (revision(client) < maxRevision) client.kv.put(put).get();
            }
            // Emptying a store creates a revision only if it has a key, so give each store one.
            for (Pairing pairing : pairings) server(pairing).client().kv.put(put).get();
        }

        private void assertSameOutput(
                List<Pairing> pairings,
                SessionScript session,
                String format,
                SessionScript.Command command)
                throws Exception {
            // Fetch the revision only if needed, because the request is rejected while auth is
            // enabled.
            boolean usesRevision = command.text().contains("{rev");
            List<String> args =
                    command.args(usesRevision ? revision(server(pairings.getFirst()).client()) : 0);
            List<CompletableFuture<Exec.Result>> results =
                    pairings.stream()
                            .map(pairing ->
                                    CompletableFuture.supplyAsync(() ->
                                            pairing.etcdctl()
                                                    .run(
                                                            server(pairing).member(),
                                                            format,
                                                            substituteDirectory(args, pairing),
                                                            command.stdin())))
                            .toList();
            boolean isQuorateClient =
                    pairings.getLast().etcdctl().version().equals(QUORATE_VERSION_LABEL);
            String expected = formatResult(results.getFirst().get(), isQuorateClient);
            for (int i = 1; i < pairings.size(); i++) {
                String location =
                        "%s.session:%d: etcdctl %s at %s, -w %s %s"
                                .formatted(
                                        session.name(),
                                        command.line(),
                                        pairings.get(i).etcdctl().version(),
                                        pairings.get(i).server(),
                                        format,
                                        String.join(" ", args));
                assertEquals(
                        expected, formatResult(results.get(i).get(), isQuorateClient), location);
            }
        }

        private List<String> substituteDirectory(List<String> args, Pairing pairing) {
            String directory = server(pairing).member().directory().toString();
            return args.stream().map(arg -> arg.replace("{dir}", directory)).toList();
        }
    }

    private static String formatResult(Exec.Result result, boolean isQuorateClient) {
        String stderr =
                isQuorateClient
                        ? EtcdctlRunner.stripGoClientDetails(result.stderr())
                        : result.stderr();
        String output =
                "exit %d%n%s%n--- stderr%n%s".formatted(result.exitCode(), result.stdout(), stderr);
        // Only Quorate's etcdctl has these commands and this flag.
        if (output.contains("\n  support-archive ")) {
            // Its name widens the column by four characters.
            output =
                    output.replaceAll("(?m)^  support-archive .*\\R", "")
                            .replaceAll("(?m)^(  [a-z-]+ +?) {4}(?=\\S)", "$1");
        }
        return output.replaceAll("(?m)^\\h+version\\h+Prints the product and .*\\R", "")
                .replaceAll(
                        "(?m)^\\h+(check )?migration\\h+Check whether the cluster is ready .*\\R",
                        "")
                .replaceAll("(?m)^\\h*credentials\\h+Gives an application access.*\\R", "")
                .replaceAll("(?m)^\\h+--credentials string\\h.*\\R", "");
    }

    /** Empties the store, and grants two leases if the session needs them. */
    private static void resetStore(EtcdClient client, List<String> needs) throws Exception {
        ByteString zero = ByteString.copyFrom(new byte[] {0});
        client.kv
                .deleteRange(DeleteRangeRequest.newBuilder().setKey(zero).setRangeEnd(zero).build())
                .get();
        if (!needs.contains("leases")) return;
        // Grant the leases again with distinct TTLs, because the output of "lease list" is ordered
        // by expiry.
        long ttl = TTL_SECONDS;
        for (long id : LEASE_IDS) {
            if (client
                    .lease
                    .leaseLeases(LeaseLeasesRequest.getDefaultInstance())
                    .get()
                    .getLeasesList()
                    .stream()
                    .anyMatch(lease -> lease.getID() == id)) {
                client.lease.leaseRevoke(LeaseRevokeRequest.newBuilder().setID(id).build()).get();
            }
            var grant = LeaseGrantRequest.newBuilder().setID(id).setTTL(ttl++).build();
            client.lease.leaseGrant(grant).get();
        }
    }

    private static long revision(EtcdClient client) throws Exception {
        RangeRequest probe =
                RangeRequest.newBuilder().setKey(ByteString.copyFromUtf8("none")).build();
        return client.kv.range(probe).get().getHeader().getRevision();
    }
}
