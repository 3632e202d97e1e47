package io.quorate.etcdctl.command.check;

import static java.util.Objects.requireNonNull;

import io.quorate.api.common.EtcdRelease;
import io.quorate.api.common.Latin1Strings;
import io.quorate.api.common.MemberUrl;
import io.quorate.api.proto.AuthGrpc;
import io.quorate.api.proto.AuthStatusRequest;
import io.quorate.api.proto.ClusterGrpc;
import io.quorate.api.proto.HashKVRequest;
import io.quorate.api.proto.HashKVResponse;
import io.quorate.api.proto.KVGrpc;
import io.quorate.api.proto.MaintenanceGrpc;
import io.quorate.api.proto.Member;
import io.quorate.api.proto.MemberListRequest;
import io.quorate.api.proto.RangeRequest;
import io.quorate.api.proto.StatusResponse;
import io.quorate.cli.Command;
import io.quorate.cli.terminal.ExitException;
import io.quorate.etcdctl.command.cluster.EndpointCommands;
import io.quorate.etcdctl.connection.CommandContext;
import io.quorate.etcdctl.connection.EtcdctlClient;
import io.quorate.etcdctl.connection.RpcException;
import io.quorate.etcdctl.util.KeyRanges;

import java.util.ArrayList;
import java.util.HashSet;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.function.BooleanSupplier;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/**
 * The {@code check migration} command, which reports anything that makes it unsafe to replace the
 * next member during a live migration (see {@code docs/operations/migrate-from-etcd.md}).
 */
final class MigrationCheck {
    private static final Pattern VERSION_PATTERN = Pattern.compile("(\\d+\\.\\d+)\\.(\\d{1,6}).*");

    /**
     * The oldest supported patch releases of a minor version.
     *
     * @param withoutAuth the oldest one for a cluster without authentication
     * @param matching the first one known to apply all log entries as Quorate does. Older ones skip
     *     some permission checks in transactions, and apply a nested put despite the {@code
     *     NOSPACE} alarm.
     */
    private record MinPatch(int withoutAuth, int matching) {}

    private static final Map<String, MinPatch> MIN_PATCH_BY_MINOR =
            Map.of(
                    "3.5", new MinPatch(34, 34),
                    "3.6", new MinPatch(0, 14),
                    "3.7", new MinPatch(1, 1));

    /**
     * A compaction between two responses makes their hashes incomparable, so the comparison is
     * attempted up to this many times.
     */
    private static final int HASH_ATTEMPTS = 3;

    private final CommandContext context;
    private final List<String> problems = new ArrayList<>();

    /** The status response of a member. */
    record MemberStatus(String name, String endpoint, StatusResponse status) {}

    private MigrationCheck(CommandContext context) {
        this.context = context;
    }

    static Command command() {
        return Command.leaf(
                "migration",
                "Check whether the cluster is ready for a live migration between etcd and Quorate",
                invocation -> new MigrationCheck(CommandContext.create(invocation)).run());
    }

    private void run() {
        List<MemberStatus> voters = new ArrayList<>();
        for (Member member : listMembers()) {
            fetchStatus(member).ifPresent(voters::add);
            member.getPeerURLsList()
                    .forEach(url -> findPeerUrlProblem(url).ifPresent(problems::add));
        }
        problems.addAll(findProblems(voters, this::mayUseAuth));
        if (problems.isEmpty()) compareHashes(voters);
        if (problems.isEmpty()) findWarning(voters).ifPresent(text -> println("WARNING: " + text));
        problems.forEach(problem -> println("FAIL: " + problem));
        println(problems.isEmpty() ? "PASS" : "FAIL");
        if (!problems.isEmpty()) throw ExitException.silently(ExitException.ERROR);
    }

    private List<Member> listMembers() {
        var request = MemberListRequest.getDefaultInstance();

        return context.read(ClusterGrpc.getMemberListMethod(), request).getMembersList();
    }

    /** Returns false only if the cluster reports that authentication is disabled. */
    private boolean mayUseAuth() {
        try {
            var request = AuthStatusRequest.getDefaultInstance();
            return context.read(AuthGrpc.getAuthStatusMethod(), request).getEnabled();
        } catch (RpcException e) {
            // With authentication, only root may ask.
            println("cannot tell whether authentication is enabled: " + e.getMessage());
            return true;
        }
    }

    private Optional<MemberStatus> fetchStatus(Member member) {
        String name = (member.getName() + " (" + Long.toHexString(member.getID()) + ")").strip();
        if (member.getClientURLsCount() == 0) {
            return addProblemAndReturnEmpty(name + " has not started; start it or remove it");
        }
        if (member.getIsLearner()) {
            return addProblemAndReturnEmpty(name + " is a learner; promote it or remove it");
        }
        String failure = "";
        for (String endpoint : member.getClientURLsList()) {
            try (EtcdctlClient client = context.connectForHealthCheck(endpoint)) {
                StatusResponse status = EndpointCommands.status(client);
                if (status.getHeader().getMemberId() == member.getID()) {
                    println(
                            "%s: version %s, database size %d bytes"
                                    .formatted(name, status.getVersion(), status.getDbSize()));
                    return Optional.of(new MemberStatus(name, endpoint, status));
                }
                failure = "a different member responds at " + endpoint;
            } catch (RpcException e) {
                failure = e.getMessage();
            }
        }
        return addProblemAndReturnEmpty(
                name + " is unreachable (" + failure + "); restart it or remove it");
    }

    private Optional<MemberStatus> addProblemAndReturnEmpty(String text) {
        problems.add(text);
        return Optional.empty();
    }

    /**
     * Returns a problem description if the peer URL is one that etcd accepts but Quorate does not
     * support in a mixed cluster.
     */
    static Optional<String> findPeerUrlProblem(String url) {
        if (MemberUrl.tryParse(url).filter(parsedUrl -> !parsedUrl.isUnixSocket()).isPresent()) {
            return Optional.empty();
        }
        return Optional.of(
                "Quorate cannot connect to peer URL %s; change it to http://HOST:PORT or https://HOST:PORT with etcdctl member update and in the member's flags"
                        .formatted(url));
    }

    /**
     * Returns the problems that the status responses reveal, each with a remedy.
     *
     * @param usesAuth asked only about an etcd release for which the answer matters
     */
    static List<String> findProblems(List<MemberStatus> members, BooleanSupplier usesAuth) {
        Set<String> problems = new LinkedHashSet<>();
        Set<String> minorVersions = new TreeSet<>();
        for (MemberStatus member : members) {
            StatusResponse status = member.status();
            if (status.getLeader() == 0) {
                problems.add(member.name() + " has no leader; restore quorum first");
            }
            for (String error : status.getErrorsList()) {
                if (error.contains("alarm")) {
                    problems.add(
                            error.strip()
                                    + " is active; fix its cause and run etcdctl alarm disarm");
                }
            }
            if (status.getDowngradeInfo().getEnabled()) {
                problems.add(
                        "a downgrade is in progress; finish it or run etcdctl downgrade cancel");
            }
            // Skip the version check for Quorate members, which adapt to the cluster version.
            if (status.getVersion().equals(EtcdRelease.VERSION)) continue;
            Matcher versionMatcher = VERSION_PATTERN.matcher(status.getVersion());
            String description = member.name() + " runs etcd " + status.getVersion();
            if (!versionMatcher.matches()
                    || !MIN_PATCH_BY_MINOR.containsKey(versionMatcher.group(1))) {
                problems.add(
                        description
                                + "; live migration supports only 3.5 to 3.7, so move to one of"
                                + " those versions or restore a snapshot");
                continue;
            }
            String minor = versionMatcher.group(1);
            minorVersions.add(minor);
            MinPatch minPatch = requireNonNull(MIN_PATCH_BY_MINOR.get(minor));
            int patch = Integer.parseInt(versionMatcher.group(2));
            if (patch < minPatch.withoutAuth()) {
                problems.add(
                        description
                                + ", which applies some transactions differently; "
                                + remedyForOldRelease(minor, minPatch.withoutAuth()));
            } else if (patch < minPatch.matching() && usesAuth.getAsBoolean()) {
                problems.add(
                        description
                                + ", which authorizes some transactions differently; "
                                + remedyForOldRelease(minor, minPatch.matching()));
            }
        }
        if (minorVersions.size() > 1) {
            problems.add(
                    "members run different minor versions "
                            + minorVersions
                            + "; finish the upgrade first");
        }
        return List.copyOf(problems);
    }

    /** Returns a risk that depends on the clients, which the check cannot see. */
    static Optional<String> findWarning(List<MemberStatus> members) {
        for (MemberStatus member : members) {
            Matcher version = VERSION_PATTERN.matcher(member.status().getVersion());
            MinPatch minPatch = version.matches() ? MIN_PATCH_BY_MINOR.get(version.group(1)) : null;
            if (minPatch != null && Integer.parseInt(version.group(2)) < minPatch.matching()) {
                return Optional.of(
                        "etcd %s applies nested transactions differently during a NOSPACE alarm; if a client nests transactions, which Kubernetes does not, first upgrade to %s.%d or later"
                                .formatted(version.group(), version.group(1), minPatch.matching()));
            }
        }
        return Optional.empty();
    }

    private static String remedyForOldRelease(String minor, int patch) {
        return "first upgrade it to %s.%d or later by a rolling restart (with kubeadm, see docs/operations/kubeadm.md), or stop the clients and restore a snapshot on Quorate"
                .formatted(minor, patch);
    }

    private void compareHashes(List<MemberStatus> members) {
        String failure = "members have different compact revisions";
        for (int attempt = 0; attempt < HASH_ATTEMPTS; attempt++) {
            try {
                if (tryCompareHashes(members)) return;
            } catch (RpcException e) {
                failure = e.getMessage();
            }
        }
        problems.add(
                "cannot compare the members' hashes ("
                        + failure
                        + "); retry as root with a longer --command-timeout");
    }

    /** Compares the members' KV hashes. Returns false if their compact revisions differ. */
    private boolean tryCompareHashes(List<MemberStatus> members) {
        long revision = 0;
        Set<Long> compactRevisions = new HashSet<>();
        Map<String, String> hashByMember = new TreeMap<>();
        for (MemberStatus member : members) {
            try (EtcdctlClient client = context.connectToMember(member.endpoint())) {
                // After a linearizable read, this member has applied at least the revision that the
                // first member reported.
                RangeRequest readRequest =
                        RangeRequest.newBuilder().setKey(KeyRanges.fromLatin1("health")).build();
                long memberRevision =
                        client.read(KVGrpc.getRangeMethod(), readRequest).getHeader().getRevision();
                if (revision == 0) revision = memberRevision;
                // Request revision 0 (the latest) where possible: if the requested revision is the
                // compact revision, etcd may return a hash cached before the compaction.
                var request =
                        HashKVRequest.newBuilder()
                                .setRevision(memberRevision == revision ? 0 : revision);
                HashKVResponse hashResponse =
                        client.read(MaintenanceGrpc.getHashKVMethod(), request.build());
                if (request.getRevision() == 0
                        && hashResponse.getHeader().getRevision() != revision) {
                    hashResponse =
                            client.read(
                                    MaintenanceGrpc.getHashKVMethod(),
                                    request.setRevision(revision).build());
                }
                compactRevisions.add(hashResponse.getCompactRevision());
                hashByMember.put(member.name(), Integer.toUnsignedString(hashResponse.getHash()));
            }
        }
        if (compactRevisions.size() > 1) return false;
        if (Set.copyOf(hashByMember.values()).size() == 1) {
            println("all members have the same keys at revision " + revision);
        } else {
            problems.add(
                    "hash mismatch at revision %d: %s; remove the member whose hash differs"
                            .formatted(revision, hashByMember));
        }
        return true;
    }

    private void println(String line) {
        context.terminal().println(Latin1Strings.encodeUtf8(line));
    }
}
