package io.quorate.engine.server.bootstrap;

import static io.quorate.engine.settings.ClusteringSettings.INITIAL_ADVERTISE_PEER_URLS;
import static io.quorate.engine.settings.ClusteringSettings.INITIAL_CLUSTER_TOKEN;
import static io.quorate.engine.settings.MemberSettings.NAME;

import io.quorate.api.common.ConfigException;
import io.quorate.api.common.InvalidValueException;
import io.quorate.api.common.MemberUrl;
import io.quorate.engine.node.membership.ExistingCluster;
import io.quorate.engine.server.config.LocalMemberMismatchException;
import io.quorate.engine.server.config.ServerConfig;
import io.quorate.engine.state.model.Member;
import io.quorate.spi.discovery.InitialCluster;

import java.util.ArrayList;
import java.util.Collection;
import java.util.Comparator;
import java.util.HashSet;
import java.util.Iterator;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;

/** The initial members of a new cluster, as returned by discovery, with their peer URLs parsed. */
public final class InitialMembership {
    private final TreeMap<String, List<MemberUrl>> members;
    private final String token;

    /** The name of this member in {@code members}. */
    private final String localName;

    /**
     * Whether {@code localName} is the configured name. If discovery generated the name instead, it
     * has already matched the member's URLs, so they are not checked again.
     */
    private final boolean localNameIsConfigured;

    private InitialMembership(
            TreeMap<String, List<MemberUrl>> members,
            String token,
            String localName,
            boolean localNameIsConfigured) {
        this.members = members;
        this.token = token;
        this.localName = localName;
        this.localNameIsConfigured = localNameIsConfigured;
    }

    /**
     * Parses the result of a discovery.
     *
     * @param name the configured name of this member
     * @throws ConfigException if a URL is invalid
     */
    public static InitialMembership of(InitialCluster discovered, String name) {
        TreeMap<String, List<MemberUrl>> members = new TreeMap<>();
        discovered
                .peerUrls()
                .forEach(
                        (member, urlStrings) -> members.put(member, parseUrls(member, urlStrings)));
        boolean localNameIsConfigured = discovered.localName().isEmpty();
        String localName = localNameIsConfigured ? name : discovered.localName();
        return new InitialMembership(members, discovered.token(), localName, localNameIsConfigured);
    }

    /** Returns a cluster of only the configured member. */
    public static InitialMembership alone(ServerConfig config) {
        String name = config.get(NAME);
        TreeMap<String, List<MemberUrl>> members = new TreeMap<>();
        members.put(name, config.get(INITIAL_ADVERTISE_PEER_URLS));
        return new InitialMembership(members, config.get(INITIAL_CLUSTER_TOKEN), name, true);
    }

    /** Returns this member's name in the list, which discovery may have generated. */
    public String localName() {
        return localName;
    }

    /** Returns the token that distinguishes clusters with the same members. */
    public String token() {
        return token;
    }

    private static List<MemberUrl> parseUrls(String name, List<String> urlStrings) {
        List<MemberUrl> urls = new ArrayList<>();
        for (String text : urlStrings) {
            try {
                urls.add(MemberUrl.parse(text));
            } catch (InvalidValueException e) {
                throw new ConfigException(
                        "error setting up initial cluster: "
                                + e.getMessage()
                                + " (--initial-cluster needs name=url pairs, member \""
                                + name
                                + "\")",
                        e);
            }
        }
        return List.copyOf(urls);
    }

    int size() {
        return members.size();
    }

    /** Returns the peer URLs by member name. */
    public Map<String, List<String>> peerUrlsByName() {
        TreeMap<String, List<String>> urls = new TreeMap<>();
        members.forEach((name, list) -> urls.put(name, MemberUrl.toStrings(list)));
        return urls;
    }

    /** Returns this member's peer URLs as the other members know them. */
    public List<String> localPeerUrls() {
        return MemberUrl.toStrings(Objects.requireNonNull(members.get(localName)));
    }

    /** Returns the peer URLs of all other members, sorted. */
    List<MemberUrl> remotePeerUrls() {
        List<MemberUrl> remoteUrls = new ArrayList<>();
        members.forEach((member, list) -> {
            if (!member.equals(localName)) remoteUrls.addAll(list);
        });
        remoteUrls.sort(Comparator.comparing(MemberUrl::text));
        return remoteUrls;
    }

    /**
     * Returns whether two sets of URLs are equal, either literally or after resolving host names.
     */
    static boolean isSameUrlSet(List<String> first, List<String> second) {
        TreeSet<String> left = new TreeSet<>(first);
        TreeSet<String> right = new TreeSet<>(second);
        return left.equals(right) || resolve(left).equals(resolve(right));
    }

    /**
     * Returns the peer URLs under which a running cluster lists the member with the given
     * advertised URLs, or those URLs if it lists no such member. As in etcd, a host name matches
     * its address. Blocks to resolve names, unless there is a literal match.
     */
    public static List<String> registeredUrls(ExistingCluster cluster, List<String> advertised) {
        List<List<String>> listed = cluster.members().stream().map(Member::peerUrls).toList();
        if (listed.stream().map(Set::copyOf).anyMatch(Set.copyOf(advertised)::equals)) {
            return advertised;
        }
        return listed.stream()
                .filter(urls -> isSameUrlSet(urls, advertised))
                .findFirst()
                .orElse(advertised);
    }

    /**
     * Checks that the cluster contains this member with its advertised URLs, and has no duplicate
     * URLs.
     *
     * @param advertised this member's advertised peer URLs
     * @throws ConfigException with etcd's message otherwise
     */
    public void validate(List<MemberUrl> advertised) {
        List<MemberUrl> listed = members.get(localName);
        if (listed == null) {
            throw new LocalMemberMismatchException(
                    "couldn't find local name \""
                            + localName
                            + "\" in the initial cluster configuration");
        }
        if (localNameIsConfigured) {
            checkAdvertisedUrls(
                    localName, MemberUrl.toStrings(listed), MemberUrl.toStrings(advertised));
        }
        Set<String> seenUrls = new HashSet<>();
        for (List<MemberUrl> urls : members.values()) {
            for (MemberUrl url : urls) {
                if (!seenUrls.add(url.text())) {
                    throw new ConfigException("initial cluster " + this + " has duplicate url");
                }
            }
        }
    }

    /**
     * Requires the listed and advertised URLs to be equal, either literally or after resolving host
     * names.
     */
    private static void checkAdvertisedUrls(
            String name, List<String> listed, List<String> advertised) {
        TreeSet<String> listedUrls = new TreeSet<>(listed);
        TreeSet<String> advertisedUrls = new TreeSet<>(advertised);
        if (listedUrls.equals(advertisedUrls)) return;
        TreeSet<String> resolvedListed = resolve(listedUrls);
        TreeSet<String> resolvedAdvertised = resolve(advertisedUrls);
        if (resolvedListed.equals(resolvedAdvertised)) return;
        List<String> missingUrls = new ArrayList<>(listedUrls);
        missingUrls.removeAll(advertisedUrls);
        if (!missingUrls.isEmpty()) {
            throw new LocalMemberMismatchException(
                    "--initial-cluster has "
                            + formatPairs(name, missingUrls)
                            + " but missing from --initial-advertise-peer-urls="
                            + String.join(",", advertisedUrls)
                            + describeDifference(
                                    advertisedUrls,
                                    resolvedAdvertised,
                                    listedUrls,
                                    resolvedListed));
        }
        List<String> extraUrls = new ArrayList<>(advertisedUrls);
        extraUrls.removeAll(listedUrls);
        throw new ConfigException(
                "--initial-advertise-peer-urls has "
                        + String.join(",", extraUrls)
                        + " but missing from --initial-cluster="
                        + formatPairs(name, listedUrls));
    }

    /** Describes a mismatch as etcd does: by the set sizes, or by the first differing pair. */
    private static String describeDifference(
            Set<String> advertised,
            TreeSet<String> resolvedAdvertised,
            Set<String> listed,
            TreeSet<String> resolvedListed) {
        if (advertised.size() != listed.size()) {
            return " (len("
                    + formatQuotedList(advertised)
                    + ") != len("
                    + formatQuotedList(listed)
                    + "))";
        }
        Iterator<String> right = resolvedListed.iterator();
        for (String left : resolvedAdvertised) {
            String other = right.hasNext() ? right.next() : "";
            if (!left.equals(other)) {
                return " (resolved urls: \"" + left + "\" != \"" + other + "\")";
            }
        }
        return "";
    }

    private static String formatQuotedList(Set<String> urlStrings) {
        return "[\"" + String.join("\" \"", urlStrings) + "\"]";
    }

    /** Replaces host names with addresses, except for {@code localhost}. */
    private static TreeSet<String> resolve(Set<String> urlStrings) {
        TreeSet<String> resolved = new TreeSet<>();
        for (String text : urlStrings) {
            // The member list of an existing cluster may contain invalid URLs.
            resolved.add(
                    MemberUrl.tryParse(text)
                            .map(url -> url.isUnixSocket() ? url.text() : resolve(url))
                            .orElse(text));
        }
        return resolved;
    }

    private static String resolve(MemberUrl url) {
        String host = url.asciiHost();
        String address = host.equals("localhost") ? host : RetryingResolver.SYSTEM.resolve(host);
        return url.scheme() + "://" + MemberUrl.hostPort(address, url.port());
    }

    private static String formatPairs(String name, Collection<String> urls) {
        List<String> pairs = new ArrayList<>();
        for (String url : urls) pairs.add(name + "=" + url);
        return String.join(",", pairs);
    }

    @Override
    public String toString() {
        List<String> pairs = new ArrayList<>();
        members.forEach((name, urls) -> pairs.add(formatPairs(name, MemberUrl.toStrings(urls))));
        return String.join(",", pairs);
    }
}
