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
 * Runs the same sessions with real etcdctls and with ours, against our server and real etcds: exit
 * codes and all output are the same, but for what {@link EtcdctlRunner} puts aside. What etcdctl
 * 3.7 (or 3.4, where a session names it) prints against etcd 3.7 is what all others must print.
 *
 * <p>{@code -Dsession=NAME,NAME} runs these sessions only; {@code help}, with the help of every
 * command, runs only so.
 */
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
                    "usage");

    /** What the leases are called that sessions attach keys to. */
    private static final List<Long> LEASES = List.of(0x1234L, 0x5678L);

    private static final long TTL_SECONDS = 100_000;

    /** Both servers advertise it, so that both have the same ids; nobody dials it. */
    private static final String PEER_URL = "http://127.0.0.1:2380";

    @RegisterExtension static final Members MEMBERS = Members.perClass();

    /** Our etcdctl, beside 3.4 and 3.7. */
    private static final String QUORATE = "own";

    private static final List<String> CLIENTS = List.of("3.4", "3.7", QUORATE);

    private static final boolean ALL_FORMATS = "all".equals(System.getProperty("session.formats"));

    private record Server(Member member, EtcdClient client) {}

    /** A tool at a server; the first of a list is the reference for the others. */
    private record Pairing(EtcdctlRunner etcdctl, String server) {}

    /** What the oldest etcdctl that we serve prints at ours and at the real server. */
    @Nested
    @Execution(ExecutionMode.CONCURRENT)
    final class Etcdctl34Test extends SessionRunner {
        Etcdctl34Test() {
            super("3.4");
        }
    }

    /** The same of the newest. */
    @Nested
    @Execution(ExecutionMode.CONCURRENT)
    final class Etcdctl37Test extends SessionRunner {
        Etcdctl37Test() {
            super("3.7");
        }
    }

    /** What ours prints at both. */
    @Nested
    @Execution(ExecutionMode.CONCURRENT)
    final class QuorateEtcdctlTest extends SessionRunner {
        QuorateEtcdctlTest() {
            super(QUORATE);
        }
    }

    /** Plays the sessions with one tool, on servers of its own; several do so at once. */
    @TestInstance(TestInstance.Lifecycle.PER_CLASS)
    abstract static class SessionRunner {
        private final String client;

        /** Each server by the name it is started under, with a client of this test. */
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

        /** Ours must equal the newest. */
        private boolean appliesTo(SessionScript session) {
            return session.clients().contains(client.equals(QUORATE) ? "3.7" : client);
        }

        /**
         * Each tool plays each session in one format, by turns, and another one than the others; in
         * all of them with {@code -Dsession.formats=all}. What the server answers does not depend
         * on it.
         */
        private List<String> formats(SessionScript session) {
            List<String> formats = session.formats();
            if (ALL_FORMATS) return formats;
            int rotation = SESSIONS.indexOf(session.name()) + CLIENTS.indexOf(client);
            return List.of(formats.get(Math.floorMod(rotation, formats.size())));
        }

        @AfterAll
        void closeClients() {
            servers.values().forEach(server -> server.client().close());
            servers.clear();
        }

        /**
         * Each side writes to a server of its own, so that all see the same revisions. Our tool
         * plays at a real server and at ours by turns, at both with all formats.
         */
        private List<Pairing> pairings(SessionScript session) {
            return switch (client) {
                case "3.4" -> {
                    EtcdctlRunner tool = new EtcdctlRunner(client, Binaries.etcdctl34());
                    yield List.of(new Pairing(tool, "real"), new Pairing(tool, "ours"));
                }
                case "3.7" -> {
                    EtcdctlRunner tool = new EtcdctlRunner(client, Binaries.etcdctl37());
                    yield List.of(new Pairing(tool, "real"), new Pairing(tool, "ours"));
                }
                default -> {
                    EtcdctlRunner quorateTool =
                            new EtcdctlRunner(client, Binaries.quorateEtcdctl());
                    Pairing reference =
                            new Pairing(new EtcdctlRunner("3.7", Binaries.etcdctl37()), "real");
                    Pairing againstEtcd = new Pairing(quorateTool, "real-own");
                    Pairing againstQuorate = new Pairing(quorateTool, "ours-own");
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
                        boolean isEtcd = name.startsWith("real");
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
        @Tag("CT-01")
        @Tag("CT-06")
        @Tag("CT-07")
        @Tag("CT-08")
        @Tag("CT-14")
        @Tag("CT-17")
        @Tag("TX-27")
        @Tag("KV-08")
        @Tag("KV-41")
        void outputMatchesReference(String name, String format) throws Exception {
            SessionScript session = SessionScript.read(name);
            List<Pairing> pairings = pairings(session);
            boolean passed = false;
            // A hash covers what other sessions left behind.
            if (session.needs().contains("fresh")) stopServers();
            try {
                alignRevisions(pairings);
                for (Pairing pairing : pairings) prepare(server(pairing).client(), session.needs());
                for (SessionScript.Command call : session.commands()) {
                    assertSameOutput(pairings, session, format, call);
                }
                passed = true;
            } finally {
                // After a difference the stores may differ too, which is not the next session's
                // fault.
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

        /** Brings all stores to the same revision: other sessions ran on some of them only. */
        private void alignRevisions(List<Pairing> pairings) throws Exception {
            long newest = 0;
            for (Pairing pairing : pairings) {
                newest = Math.max(newest, revision(server(pairing).client()));
            }
            PutRequest put =
                    PutRequest.newBuilder().setKey(ByteString.copyFromUtf8("catch-up")).build();
            for (Pairing pairing : pairings) {
                EtcdClient client = server(pairing).client();
                while (revision(client) < newest) client.kv.put(put).get();
            }
            // The deletion that empties a store makes a revision only where there is a key.
            for (Pairing pairing : pairings) server(pairing).client().kv.put(put).get();
        }

        private void assertSameOutput(
                List<Pairing> pairings,
                SessionScript session,
                String format,
                SessionScript.Command call)
                throws Exception {
            // Asked for only where it is wanted: while auth is on it would be refused.
            boolean usesRevision = call.text().contains("{rev");
            List<String> args =
                    call.args(usesRevision ? revision(server(pairings.getFirst()).client()) : 0);
            List<CompletableFuture<Exec.Result>> results =
                    pairings.stream()
                            .map(pairing ->
                                    CompletableFuture.supplyAsync(() ->
                                            pairing.etcdctl()
                                                    .run(
                                                            server(pairing).member(),
                                                            format,
                                                            substituteDirectory(args, pairing),
                                                            call.stdin())))
                            .toList();
            boolean quorateClient = pairings.getLast().etcdctl().version().equals(QUORATE);
            String expected = format(results.getFirst().get(), quorateClient);
            for (int i = 1; i < pairings.size(); i++) {
                String location =
                        "%s.session:%d: etcdctl %s at %s, -w %s %s"
                                .formatted(
                                        session.name(),
                                        call.line(),
                                        pairings.get(i).etcdctl().version(),
                                        pairings.get(i).server(),
                                        format,
                                        String.join(" ", args));
                assertEquals(expected, format(results.get(i).get(), quorateClient), location);
            }
        }

        private List<String> substituteDirectory(List<String> args, Pairing pairing) {
            String directory = server(pairing).member().directory().toString();
            return args.stream().map(arg -> arg.replace("{folder}", directory)).toList();
        }
    }

    private static String format(Exec.Result result, boolean quorateClient) {
        String errors =
                quorateClient ? EtcdctlRunner.withoutInternals(result.stderr()) : result.stderr();
        String all =
                "exit %d%n%s%n--- stderr%n%s".formatted(result.exitCode(), result.stdout(), errors);
        // The one command that only ours has.
        return all.replaceAll("(?m)^\\h+(check )?migration\\h+Check whether members .*\\R", "");
    }

    /** An empty store, with two leases for a session that needs leases. */
    private static void prepare(EtcdClient client, List<String> needs) throws Exception {
        ByteString zero = ByteString.copyFrom(new byte[] {0});
        client.kv
                .deleteRange(DeleteRangeRequest.newBuilder().setKey(zero).setRangeEnd(zero).build())
                .get();
        if (!needs.contains("leases")) return;
        // Anew and with different ends, for a list is in the order of the ends.
        long ttl = TTL_SECONDS;
        for (long id : LEASES) {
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
