package io.quorate.engine.formats.datadir;

import io.quorate.api.common.JsonReader;
import io.quorate.api.proto.datadir.ConfChange;

import java.util.Collection;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/**
 * The cluster membership that etcd keeps in its v2 store, next to the client keys. Each successful
 * membership change consumes a v2 store index, and a rejected one does not. Replay must count them
 * exactly, because client requests that compare indexes would otherwise have different outcomes.
 */
final class V2Membership {
    private static final Pattern MEMBER_PATH =
            Pattern.compile("/0/(members|removed_members)/([0-9a-f]+)(/[A-Za-z]+)?");

    private static final String RAFT_ATTRIBUTES = "/raftAttributes";
    private static final String ATTRIBUTES = "/attributes";

    /** The path of the cluster version. */
    private static final String VERSION_PATH = "/0/version";

    private final Map<Long, Member> members = new TreeMap<>(Long::compareUnsigned);
    private final Set<Long> removedIds = new HashSet<>();
    private String clusterVersion = "";

    /** A member's peer URLs, from its Raft attributes, and the name that it published. */
    private record Member(Set<String> peerUrls, String name) {}

    /** Loads a v2 node that is not client data. */
    void loadNode(String path, String value) {
        Matcher matcher = MEMBER_PATH.matcher(path);
        if (!matcher.matches()) {
            if (path.equals(VERSION_PATH)) {
                clusterVersion = value;
            }
            return;
        }
        long id = Long.parseUnsignedLong(matcher.group(2), 16);
        if (matcher.group(1).startsWith("removed")) {
            removedIds.add(id);
        } else if (RAFT_ATTRIBUTES.equals(matcher.group(3))) {
            members.merge(id, new Member(peerUrls(value), ""), V2Membership::merge);
        } else if (ATTRIBUTES.equals(matcher.group(3))) {
            members.merge(id, new Member(Set.of(), parseName(value)), V2Membership::merge);
        }
    }

    private static Member merge(Member first, Member second) {
        return new Member(
                first.peerUrls.isEmpty() ? second.peerUrls : first.peerUrls,
                first.name.isEmpty() ? second.name : first.name);
    }

    /** Returns whether the cluster version is 3 or later. */
    boolean supportsV3() {
        return !clusterVersion.isEmpty() && !clusterVersion.startsWith("2.");
    }

    /**
     * Applies a write to a cluster path, and returns whether it took effect. Attribute updates of a
     * removed member are ignored.
     */
    boolean applyWrite(String path, String value) {
        Matcher matcher = MEMBER_PATH.matcher(path);
        if (!matcher.matches()) {
            loadNode(path, value);
            return true;
        }
        long id = Long.parseUnsignedLong(matcher.group(2), 16);
        return members.computeIfPresent(
                        id, (memberId, old) -> new Member(old.peerUrls, parseName(value)))
                != null;
    }

    /**
     * Applies a configuration change and returns the number of v2 store indexes that it consumed.
     */
    int applyConfChange(ConfChange change) {
        long id = change.getNodeId();
        boolean exists = members.containsKey(id);
        String context = change.getContext().toStringUtf8();
        Set<String> urls = context.isEmpty() ? Set.of() : peerUrls(context);
        return switch (change.getKind()) {
            case ADD_NODE, ADD_LEARNER_NODE -> {
                if (exists && isPromotion(context)) {
                    yield 1;
                }
                if (exists || removedIds.contains(id) || isUrlUsedByOtherMember(urls, id)) {
                    yield 0;
                }
                members.put(id, new Member(urls, ""));
                yield 1;
            }
            case REMOVE_NODE -> {
                if (!exists) {
                    yield 0;
                }
                members.remove(id);
                removedIds.add(id);
                // One index for the deletion, and one for the entry under removed_members.
                yield 2;
            }
            case UPDATE_NODE -> {
                if (!exists || isUrlUsedByOtherMember(urls, id)) {
                    yield 0;
                }
                members.computeIfPresent(id, (memberId, old) -> new Member(urls, old.name));
                yield 1;
            }
            case UNRECOGNIZED ->
                    throw new IllegalArgumentException("unknown configuration change type");
        };
    }

    private boolean isUrlUsedByOtherMember(Set<String> urls, long id) {
        return members.entrySet().stream()
                .filter(entry -> entry.getKey() != id)
                .map(entry -> entry.getValue().peerUrls)
                .flatMap(Collection::stream)
                .anyMatch(urls::contains);
    }

    private static Set<String> peerUrls(String json) {
        return JsonReader.parse(json) instanceof Map<?, ?> fields
                        && fields.get("peerURLs") instanceof List<?> urls
                ? Set.copyOf(urls.stream().map(String::valueOf).toList())
                : Set.of();
    }

    private static String parseName(String json) {
        return JsonReader.parse(json) instanceof Map<?, ?> fields
                        && fields.get("name") instanceof String name
                ? name
                : "";
    }

    private static boolean isPromotion(String json) {
        return JsonReader.parse(json) instanceof Map<?, ?> fields
                && Boolean.TRUE.equals(fields.get("isPromote"));
    }
}
