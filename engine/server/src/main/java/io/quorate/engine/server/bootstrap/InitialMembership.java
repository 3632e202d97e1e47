package io.quorate.engine.server.bootstrap;

import io.quorate.api.common.InvalidValueException;
import io.quorate.api.common.MemberUrl;
import io.quorate.api.http.server.ConfigException;
import io.quorate.spi.discovery.InitialCluster;

import java.util.ArrayList;
import java.util.Collection;
import java.util.Comparator;
import java.util.HashSet;
import java.util.Iterator;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;

/**
 * The members a new cluster starts with, as a discovery found them and as this server understands
 * their URLs.
 */
public final class InitialMembership {
    private final TreeMap<String, List<MemberUrl>> members;
    private final String token;

    /** Name of this member in {@code members}. */
    private final String self;

    /** Whether that is its own. A discovery that has made it up has found the member's URLs. */
    private final boolean selfIsConfiguredName;

    private InitialMembership(
            TreeMap<String, List<MemberUrl>> members,
            String token,
            String self,
            boolean selfIsConfiguredName) {
        this.members = members;
        this.token = token;
        this.self = self;
        this.selfIsConfiguredName = selfIsConfiguredName;
    }

    /**
     * @param name of this member
     * @throws ConfigException for a URL that is none
     */
    public static InitialMembership of(InitialCluster discovered, String name) {
        TreeMap<String, List<MemberUrl>> members = new TreeMap<>();
        discovered.peerUrls().forEach((member, texts) -> members.put(member, parse(member, texts)));
        boolean selfIsConfiguredName = discovered.localName().isEmpty();
        String self = selfIsConfiguredName ? name : discovered.localName();
        return new InitialMembership(members, discovered.token(), self, selfIsConfiguredName);
    }

    /** A cluster of one. */
    static InitialMembership of(String name, List<MemberUrl> urls, String token) {
        TreeMap<String, List<MemberUrl>> members = new TreeMap<>();
        members.put(name, urls);
        return new InitialMembership(members, token, name, true);
    }

    /** Tells it from other clusters with the same members. */
    public String token() {
        return token;
    }

    private static List<MemberUrl> parse(String name, List<String> texts) {
        List<MemberUrl> urls = new ArrayList<>();
        for (String text : texts) {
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

    /** Peer URLs by member name, as text. */
    public Map<String, List<String>> urls() {
        TreeMap<String, List<String>> urls = new TreeMap<>();
        members.forEach((name, list) -> urls.put(name, MemberUrl.toStrings(list)));
        return urls;
    }

    /** Peer URLs of this member, as the others know them. */
    public List<String> localPeerUrls() {
        return MemberUrl.toStrings(members.get(self));
    }

    /** Peer URLs of all but this member, ascending. */
    List<MemberUrl> remotePeerUrls() {
        List<MemberUrl> others = new ArrayList<>();
        members.forEach((member, list) -> {
            if (!member.equals(self)) others.addAll(list);
        });
        others.sort(Comparator.comparing(MemberUrl::text));
        return others;
    }

    /** Whether two sets of URLs mean the same addresses, by text or after names are resolved. */
    static boolean isSameUrlSet(List<String> first, List<String> second) {
        TreeSet<String> left = new TreeSet<>(first);
        TreeSet<String> right = new TreeSet<>(second);
        return left.equals(right) || resolved(left).equals(resolved(right));
    }

    /**
     * Refuses a cluster that does not fit this member (EX-04, EX-05, EX-09).
     *
     * @param advertised the member's own peer URLs
     */
    public void validate(List<MemberUrl> advertised) {
        List<MemberUrl> listed = members.get(self);
        if (listed == null) {
            throw new ConfigException(
                    "couldn't find local name \""
                            + self
                            + "\" in the initial cluster configuration");
        }
        if (selfIsConfiguredName) {
            checkAdvertised(self, MemberUrl.toStrings(listed), MemberUrl.toStrings(advertised));
        }
        Set<String> seen = new HashSet<>();
        for (List<MemberUrl> urls : members.values()) {
            for (MemberUrl url : urls) {
                if (!seen.add(url.text())) {
                    throw new ConfigException("initial cluster " + this + " has duplicate url");
                }
            }
        }
    }

    /** The two sets must be the same, as text or after their host names are resolved. */
    private static void checkAdvertised(String name, List<String> listed, List<String> advertised) {
        TreeSet<String> listedUrls = new TreeSet<>(listed);
        TreeSet<String> advertisedUrls = new TreeSet<>(advertised);
        if (listedUrls.equals(advertisedUrls)) return;
        TreeSet<String> resolvedListed = resolved(listedUrls);
        TreeSet<String> resolvedAdvertised = resolved(advertisedUrls);
        if (resolvedListed.equals(resolvedAdvertised)) return;
        List<String> missing = new ArrayList<>(listedUrls);
        missing.removeAll(advertisedUrls);
        if (!missing.isEmpty()) {
            throw new ConfigException(
                    "--initial-cluster has "
                            + pairs(name, missing)
                            + " but missing from --initial-advertise-peer-urls="
                            + String.join(",", advertisedUrls)
                            + difference(
                                    advertisedUrls,
                                    resolvedAdvertised,
                                    listedUrls,
                                    resolvedListed));
        }
        List<String> extra = new ArrayList<>(advertisedUrls);
        extra.removeAll(listedUrls);
        throw new ConfigException(
                "--initial-advertise-peer-urls has "
                        + String.join(",", extra)
                        + " but missing from --initial-cluster="
                        + pairs(name, listedUrls));
    }

    /** Why the sets are not equal, as etcd puts it: their sizes, or the first pair that differs. */
    private static String difference(
            Set<String> advertised,
            TreeSet<String> resolvedAdvertised,
            Set<String> listed,
            TreeSet<String> resolvedListed) {
        if (advertised.size() != listed.size()) {
            return " (len(" + quoted(advertised) + ") != len(" + quoted(listed) + "))";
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

    private static String quoted(Set<String> texts) {
        return "[\"" + String.join("\" \"", texts) + "\"]";
    }

    /** Host names become addresses, but for {@code localhost}, which stays what it is. */
    private static TreeSet<String> resolved(Set<String> texts) {
        TreeSet<String> resolved = new TreeSet<>();
        for (String text : texts) {
            // The member list of an existing cluster may contain invalid URLs.
            resolved.add(
                    MemberUrl.tryParse(text)
                            .map(url -> url.isUnixSocket() ? url.text() : resolved(url))
                            .orElse(text));
        }
        return resolved;
    }

    private static String resolved(MemberUrl url) {
        String host = url.asciiHost();
        String address = host.equals("localhost") ? host : RetryingResolver.SYSTEM.address(host);
        return url.scheme() + "://" + MemberUrl.hostPort(address, url.port());
    }

    private static String pairs(String name, Collection<String> urls) {
        List<String> pairs = new ArrayList<>();
        for (String url : urls) pairs.add(name + "=" + url);
        return String.join(",", pairs);
    }

    @Override
    public String toString() {
        List<String> pairs = new ArrayList<>();
        members.forEach((name, urls) -> pairs.add(pairs(name, MemberUrl.toStrings(urls))));
        return String.join(",", pairs);
    }
}
