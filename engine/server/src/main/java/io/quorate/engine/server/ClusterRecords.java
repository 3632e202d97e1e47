package io.quorate.engine.server;

import io.quorate.api.text.JsonWriter;
import io.quorate.engine.raft.ConfState;
import io.quorate.engine.state.Generation;
import io.quorate.engine.state.Keyspaces;
import io.quorate.engine.state.Member;
import io.quorate.engine.state.MemberJson;
import io.quorate.spi.storage.Cursor;
import io.quorate.spi.storage.Keyspace;
import io.quorate.spi.storage.ReadView;

import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.stream.Collectors;

/**
 * What etcd knows of its cluster. A snapshot has it twice: in buckets, which 3.6 and later go by,
 * and in files of the v2 store, which 3.5 goes by.
 *
 * @param removed ids of former members, in hex
 * @param version of the cluster; empty before it is agreed on
 */
record ClusterRecords(List<Member> members, List<String> removed, String version) {
    private static final String MEMBERS = "/0/members/";
    private static final String REMOVED = "/0/removed_members/";
    private static final String VERSION = "/0/version";
    private static final String RAFT_ATTRIBUTES = "/raftAttributes";
    private static final String ATTRIBUTES = "/attributes";
    private static final byte[] VERSION_ROW = utf8("clusterVersion");
    private static final byte[] DOWNGRADE_ROW = utf8("downgrade");

    static ClusterRecords inBuckets(ReadView view) {
        List<Member> members = new ArrayList<>();
        try (Cursor rows = view.cursor(Keyspaces.MEMBERS, null, null, false)) {
            while (rows.next()) members.add(MemberJson.read(rows.value()));
        }
        List<String> removed = new ArrayList<>();
        try (Cursor rows = view.cursor(Keyspaces.MEMBERS_REMOVED, null, null, false)) {
            while (rows.next()) removed.add(text(rows.key()));
        }
        byte[] version = view.get(Keyspaces.CLUSTER, VERSION_ROW);
        return new ClusterRecords(members, removed, version == null ? "" : text(version));
    }

    static ClusterRecords inFiles(Map<String, String> files) {
        List<Member> members = new ArrayList<>();
        List<String> removed = new ArrayList<>();
        for (String path : files.keySet()) {
            if (path.startsWith(REMOVED)) removed.add(path.substring(REMOVED.length()));
            if (path.startsWith(MEMBERS) && path.endsWith(RAFT_ATTRIBUTES)) {
                int end = path.lastIndexOf('/');
                if (end <= MEMBERS.length()) {
                    throw new IllegalArgumentException(path + " has no member ID");
                }
                members.add(member(path.substring(MEMBERS.length(), end), files));
            }
        }
        return new ClusterRecords(members, removed, files.getOrDefault(VERSION, ""));
    }

    private static Member member(String id, Map<String, String> files) {
        Member raft = MemberJson.read(utf8(files.get(MEMBERS + id + RAFT_ATTRIBUTES)));
        Member told = MemberJson.read(utf8(files.getOrDefault(MEMBERS + id + ATTRIBUTES, "{}")));
        return new Member(
                Long.parseUnsignedLong(id, 16),
                told.name(),
                raft.peerUrls(),
                told.clientUrls(),
                raft.learner());
    }

    Generation generation() {
        return Generation.of(version);
    }

    /** Whether raft has the same voters and learners, and no others. */
    boolean agreeWith(ConfState raft) {
        return ids(false).equals(Set.copyOf(raft.voters()))
                && ids(true).equals(Set.copyOf(raft.learners()));
    }

    private Set<Long> ids(boolean learners) {
        return members.stream()
                .filter(member -> member.learner() == learners)
                .map(Member::id)
                .collect(Collectors.toSet());
    }

    /** The files of the v2 store, by their paths. */
    SortedMap<String, String> files() {
        SortedMap<String, String> files = new TreeMap<>();
        for (Member member : members) {
            String path = MEMBERS + Long.toHexString(member.id());
            JsonWriter raft = objectWith("peerURLs", member.peerUrls());
            if (member.learner()) raft.name("isLearner").value(true);
            files.put(path + RAFT_ATTRIBUTES, raft.endObject().toString());
            if (member.name().isEmpty()) continue;
            JsonWriter told = objectWith("clientURLs", member.clientUrls());
            files.put(
                    path + ATTRIBUTES,
                    told.name("name").value(member.name()).endObject().toString());
        }
        removed.forEach(id -> files.put(REMOVED + id, ""));
        if (!version.isEmpty()) files.put(VERSION, version);
        return files;
    }

    private static JsonWriter objectWith(String name, List<String> urls) {
        JsonWriter json = JsonWriter.likeGo().beginObject().name(name).beginArray();
        urls.forEach(json::value);
        return json.endArray();
    }

    /**
     * The rows of the three buckets, each in order.
     *
     * @param buckets have the downgrade, of which the v2 store knows nothing
     */
    Map<Keyspace, Map<byte[], byte[]>> rows(ReadView buckets) {
        Map<byte[], byte[]> present = new TreeMap<>(Arrays::compareUnsigned);
        for (Member member : members) {
            present.put(utf8(Long.toHexString(member.id())), MemberJson.write(member));
        }
        Map<byte[], byte[]> former = new TreeMap<>(Arrays::compareUnsigned);
        for (String id : removed) former.put(utf8(id), utf8("removed"));
        Map<byte[], byte[]> cluster = new TreeMap<>(Arrays::compareUnsigned);
        if (!version.isEmpty()) cluster.put(VERSION_ROW, utf8(version));
        cluster.computeIfAbsent(DOWNGRADE_ROW, row -> buckets.get(Keyspaces.CLUSTER, row));
        return Map.of(
                Keyspaces.MEMBERS,
                present,
                Keyspaces.MEMBERS_REMOVED,
                former,
                Keyspaces.CLUSTER,
                cluster);
    }

    private static byte[] utf8(String text) {
        return text.getBytes(StandardCharsets.UTF_8);
    }

    private static String text(byte[] bytes) {
        return new String(bytes, StandardCharsets.UTF_8);
    }
}
