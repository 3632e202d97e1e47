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
 * The members of an etcd, which it keeps in the v2 store beside the keys of its clients. Each
 * change of them takes an index of the store, and one that was refused takes none; were they
 * miscounted, the changes of clients that name an index would come out otherwise than they did.
 */
final class V2Membership {
    private static final Pattern PATH =
            Pattern.compile("/0/(members|removed_members)/([0-9a-f]+)(/[A-Za-z]+)?");

    private static final String RAFT_ATTRIBUTES = "/raftAttributes";
    private static final String ATTRIBUTES = "/attributes";

    /** The version that all members speak. */
    private static final String VERSION = "/0/version";

    private final Map<Long, Member> members = new TreeMap<>(Long::compareUnsigned);
    private final Set<Long> removed = new HashSet<>();
    private String version = "";

    /** What a member says of itself, and what the others know of it. */
    private record Member(Set<String> peerUrls, String name) {}

    /** Takes a node of the store that is not of clients. */
    void load(String path, String value) {
        Matcher parts = PATH.matcher(path);
        if (!parts.matches()) {
            if (path.equals(VERSION)) {
                version = value;
            }
            return;
        }
        long id = Long.parseUnsignedLong(parts.group(2), 16);
        if (parts.group(1).startsWith("removed")) {
            removed.add(id);
        } else if (RAFT_ATTRIBUTES.equals(parts.group(3))) {
            members.merge(id, new Member(peerUrls(value), ""), V2Membership::merge);
        } else if (ATTRIBUTES.equals(parts.group(3))) {
            members.merge(id, new Member(Set.of(), name(value)), V2Membership::merge);
        }
    }

    private static Member merge(Member first, Member second) {
        return new Member(
                first.peerUrls.isEmpty() ? second.peerUrls : first.peerUrls,
                first.name.isEmpty() ? second.name : first.name);
    }

    /** Whether they know the v3 API, of which etcd 2 knows nothing. */
    boolean supportsV3() {
        return !version.isEmpty() && !version.startsWith("2.");
    }

    /** Whether a write of this path is one: a member that was removed says nothing any more. */
    boolean write(String path, String value) {
        Matcher parts = PATH.matcher(path);
        if (!parts.matches()) {
            load(path, value);
            return true;
        }
        long id = Long.parseUnsignedLong(parts.group(2), 16);
        return members.computeIfPresent(
                        id, (memberId, old) -> new Member(old.peerUrls, name(value)))
                != null;
    }

    /** Applies a change; how many indexes it took. */
    int apply(ConfChange change) {
        long id = change.getNodeId();
        boolean exists = members.containsKey(id);
        String context = change.getContext().toStringUtf8();
        Set<String> urls = context.isEmpty() ? Set.of() : peerUrls(context);
        return switch (change.getKind()) {
            case ADD_NODE, ADD_LEARNER_NODE -> {
                if (exists && isPromotion(context)) {
                    yield 1;
                }
                if (exists || removed.contains(id) || isUrlInUse(urls, id)) {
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
                removed.add(id);
                // It goes from one list to the other.
                yield 2;
            }
            case UPDATE_NODE -> {
                if (!exists || isUrlInUse(urls, id)) {
                    yield 0;
                }
                members.computeIfPresent(id, (memberId, old) -> new Member(urls, old.name));
                yield 1;
            }
            case UNRECOGNIZED ->
                    throw new IllegalArgumentException("a change of members of an unknown kind");
        };
    }

    private boolean isUrlInUse(Set<String> urls, long id) {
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

    private static String name(String json) {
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
