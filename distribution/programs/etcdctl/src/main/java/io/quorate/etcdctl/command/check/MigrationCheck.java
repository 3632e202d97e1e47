package io.quorate.etcdctl.command.check;

import io.quorate.api.common.ByteStrings;
import io.quorate.api.common.MemberUrl;
import io.quorate.api.proto.ClusterGrpc;
import io.quorate.api.proto.EtcdRelease;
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
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/**
 * {@code check migration}: what stands against replacing the next member
 * (docs/operations/migrate-from-etcd.md).
 */
final class MigrationCheck {
    private static final Pattern VERSION_PATTERN = Pattern.compile("(\\d+\\.\\d+)\\.(\\d{1,6}).*");

    /** By minor release, the first patch that is known to apply entries as we do. */
    private static final Map<String, Integer> MIN_PATCH_BY_MINOR =
            Map.of("3.5", 34, "3.6", 14, "3.7", 1);

    /** A compaction between two answers makes hashes incomparable; then all are asked again. */
    private static final int HASH_ATTEMPTS = 3;

    private final CommandContext context;
    private final List<String> problems = new ArrayList<>();

    /** A member that has answered. */
    record MemberStatus(String name, String endpoint, StatusResponse status) {}

    private MigrationCheck(CommandContext context) {
        this.context = context;
    }

    static Command command() {
        return Command.leaf(
                "migration",
                "Check whether members of etcd and of Quorate can replace each other",
                invocation -> new MigrationCheck(CommandContext.create(invocation)).run());
    }

    private void run() {
        List<MemberStatus> voters = new ArrayList<>();
        for (Member member : members()) {
            fetchStatus(member).ifPresent(voters::add);
            member.getPeerURLsList().forEach(url -> checkPeerUrl(url).ifPresent(problems::add));
        }
        problems.addAll(findProblems(voters));
        if (problems.isEmpty()) compareHashes(voters);
        problems.forEach(problem -> println("FAIL: " + problem));
        println(problems.isEmpty() ? "PASS" : "FAIL");
        if (!problems.isEmpty()) throw ExitException.silently(ExitException.ERROR);
    }

    private List<Member> members() {
        try (EtcdctlClient cluster = context.connect()) {
            return cluster.read(
                            ClusterGrpc.getMemberListMethod(),
                            MemberListRequest.getDefaultInstance())
                    .getMembersList();
        }
    }

    private Optional<MemberStatus> fetchStatus(Member member) {
        String name = (member.getName() + " (" + Long.toHexString(member.getID()) + ")").strip();
        if (member.getClientURLsCount() == 0) {
            return addProblem(name + " has not started; start it or remove it");
        }
        if (member.getIsLearner()) {
            return addProblem(name + " is a learner; promote it or remove it");
        }
        String failure = "";
        for (String endpoint : member.getClientURLsList()) {
            try (EtcdctlClient client = context.connectForHealthCheck(endpoint)) {
                StatusResponse status = EndpointCommands.status(client);
                if (status.getHeader().getMemberId() == member.getID()) {
                    println(
                            "%s: release %s, database of %d bytes"
                                    .formatted(name, status.getVersion(), status.getDbSize()));
                    return Optional.of(new MemberStatus(name, endpoint, status));
                }
                failure = "another member is at " + endpoint;
            } catch (RpcException e) {
                failure = e.getMessage();
            }
        }
        return addProblem(name + " does not answer (" + failure + "); bring it back or remove it");
    }

    private Optional<MemberStatus> addProblem(String text) {
        problems.add(text);
        return Optional.empty();
    }

    /** Rejects the peer URLs that etcd accepts and {@code rafthttp} cannot dial. */
    static Optional<String> checkPeerUrl(String url) {
        if (MemberUrl.tryParse(url).filter(parsed -> !parsed.isUnixSocket()).isPresent()) {
            return Optional.empty();
        }
        return Optional.of(
                "Quorate cannot reach the peer URL %s; change it to http://HOST:PORT or https://HOST:PORT, by etcdctl member update and in that member's flags"
                        .formatted(url));
    }

    /** What the members' own accounts show, each with the next step. */
    static List<String> findProblems(List<MemberStatus> members) {
        Set<String> problems = new LinkedHashSet<>();
        Set<String> minorVersions = new TreeSet<>();
        for (MemberStatus member : members) {
            StatusResponse status = member.status();
            if (status.getLeader() == 0) {
                problems.add(member.name() + " has no leader; restore the majority first");
            }
            for (String error : status.getErrorsList()) {
                if (error.contains("alarm")) {
                    problems.add(
                            error.strip()
                                    + " is raised; remove its cause and run etcdctl alarm disarm");
                }
            }
            if (status.getDowngradeInfo().getEnabled()) {
                problems.add("a downgrade runs; finish it or run etcdctl downgrade cancel");
            }
            // Ours follow whichever release the cluster has.
            if (status.getVersion().equals(EtcdRelease.VERSION)) continue;
            Matcher version = VERSION_PATTERN.matcher(status.getVersion());
            String description = member.name() + " is etcd " + status.getVersion();
            if (!version.matches() || !MIN_PATCH_BY_MINOR.containsKey(version.group(1))) {
                problems.add(
                        description
                                + "; only 3.5 to 3.7 can be joined, so bring it to one of them or"
                                + " restore a snapshot");
                continue;
            }
            String minor = version.group(1);
            minorVersions.add(minor);
            if (Integer.parseInt(version.group(2)) < MIN_PATCH_BY_MINOR.get(minor)) {
                problems.add(
                        "%s, which applies some transactions differently; upgrade it to %s.%d or later"
                                .formatted(description, minor, MIN_PATCH_BY_MINOR.get(minor)));
            }
        }
        if (minorVersions.size() > 1) {
            problems.add(
                    "the members are of the releases "
                            + minorVersions
                            + "; finish the upgrade first");
        }
        return List.copyOf(problems);
    }

    private void compareHashes(List<MemberStatus> members) {
        String failure = "they are compacted to different revisions";
        for (int attempt = 0; attempt < HASH_ATTEMPTS; attempt++) {
            try {
                if (tryCompareHashes(members)) return;
            } catch (RpcException e) {
                failure = e.getMessage();
            }
        }
        problems.add(
                "the keys could not be compared ("
                        + failure
                        + "); try again, as root and with a longer --command-timeout");
    }

    /** False when the answers cannot be compared. */
    private boolean tryCompareHashes(List<MemberStatus> members) {
        long revision = 0;
        Set<Long> compactRevisions = new HashSet<>();
        Map<String, String> hashes = new TreeMap<>();
        for (MemberStatus member : members) {
            try (EtcdctlClient client = context.connectToMember(member.endpoint())) {
                // After a linearizable read the member has all that the first one had.
                RangeRequest probe =
                        RangeRequest.newBuilder().setKey(KeyRanges.toBytes("health")).build();
                long memberRevision =
                        client.read(KVGrpc.getRangeMethod(), probe).getHeader().getRevision();
                if (revision == 0) revision = memberRevision;
                // A hash at a revision that was compacted to may be one from before the compaction.
                var request =
                        HashKVRequest.newBuilder()
                                .setRevision(memberRevision == revision ? 0 : revision);
                HashKVResponse hash =
                        client.read(MaintenanceGrpc.getHashKVMethod(), request.build());
                if (request.getRevision() == 0 && hash.getHeader().getRevision() != revision) {
                    hash =
                            client.read(
                                    MaintenanceGrpc.getHashKVMethod(),
                                    request.setRevision(revision).build());
                }
                compactRevisions.add(hash.getCompactRevision());
                hashes.put(member.name(), Integer.toUnsignedString(hash.getHash()));
            }
        }
        if (compactRevisions.size() > 1) return false;
        if (Set.copyOf(hashes.values()).size() == 1) {
            println("all members have the same keys at revision " + revision);
        } else {
            problems.add(
                    "the hashes at revision %d differ: %s; remove the member that stands alone"
                            .formatted(revision, hashes));
        }
        return true;
    }

    private void println(String line) {
        context.terminal().println(ByteStrings.encodeUtf8(line));
    }
}
