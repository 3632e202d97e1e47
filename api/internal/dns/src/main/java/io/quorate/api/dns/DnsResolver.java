package io.quorate.api.dns;

import io.quorate.api.common.GoUrl;
import io.quorate.api.common.InvalidValueException;
import io.quorate.api.dns.NameServers.Answer;

import quorate.shaded.org.xbill.DNS.AAAARecord;
import quorate.shaded.org.xbill.DNS.ARecord;
import quorate.shaded.org.xbill.DNS.Name;
import quorate.shaded.org.xbill.DNS.Record;
import quorate.shaded.org.xbill.DNS.SRVRecord;
import quorate.shaded.org.xbill.DNS.Type;

import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.UnknownHostException;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.stream.Stream;

/**
 * Performs DNS lookups, without caching. Each query blocks for up to 6 seconds for each name server
 * that does not respond. Thread-safe.
 */
public final class DnsResolver {
    /**
     * The system resolver. It uses the configured name servers and search list for SRV records, and
     * also the hosts file for addresses. The system properties {@code dns.server}, {@code
     * dns.search} and {@code dns.ndots} override the configuration for SRV records.
     */
    public static final DnsResolver SYSTEM = new DnsResolver(Optional.empty());

    private static final int DEFAULT_PORT = 53;

    /** Empty for the name servers of the system. */
    private final Optional<NameServers> nameServers;

    DnsResolver(Optional<NameServers> nameServers) {
        this.nameServers = nameServers;
    }

    /**
     * Returns a resolver that queries only one name server, without a search list.
     *
     * @param nameServerUrl such as {@code dns://127.0.0.1:8600}; the default port is 53
     * @throws InvalidValueException if the URL is invalid
     */
    public static DnsResolver forServer(String nameServerUrl) {
        GoUrl url = GoUrl.parse(nameServerUrl);
        if (!url.scheme().equals("dns")
                || !url.host().matches("[\\w.:%-]+")
                || url.path().length() > 1
                || !url.port().matches("\\d{0,5}")) {
            throw new InvalidValueException("not the URL of a name server");
        }
        int port = url.port().isEmpty() ? DEFAULT_PORT : Integer.parseInt(url.port());
        if (port > 65_535) throw new InvalidValueException("the port is out of range");
        var server = new InetSocketAddress(url.host(), port);
        return new DnsResolver(Optional.of(new NameServers(List.of(server), List.of(), 1)));
    }

    /**
     * Looks up the SRV records of {@code _SERVICE-ssl-NAME._tcp.DOMAIN} and of the same name
     * without {@code -ssl}. It is sufficient that one of the two lookups succeeds.
     *
     * @param service {@code etcd-server} or {@code etcd-client}
     * @param name the suffix that distinguishes several clusters in one domain; may be empty
     * @return at least one record, TLS records first, then in ascending order of priority value
     * @throws DnsException if neither lookup finds a record
     */
    public List<SrvRecord> lookupServices(String service, String name, String domain)
            throws DnsException {
        return search(service, name, domain).stream().flatMap(SrvLookup::records).toList();
    }

    /**
     * Looks up the same records as {@link #lookupServices}, but never returns a part of them. A
     * name for which the query is refused counts as absent.
     *
     * @throws DnsException also if one of the two lookups fails
     */
    public List<SrvRecord> lookupAllServices(String service, String name, String domain)
            throws DnsException {
        List<SrvLookup> lookups = search(service, name, domain);
        for (SrvLookup lookup : lookups) {
            if (lookup.answer instanceof Answer.Failed) throw lookup.failure();
        }
        return lookups.stream().flatMap(SrvLookup::records).toList();
    }

    /**
     * Returns both lookups of the first search domain in which either finds a record. Separate
     * searches could combine the records of two clusters.
     */
    private List<SrvLookup> search(String service, String name, String domain) throws DnsException {
        NameServers servers = nameServers.orElseGet(NameServers::ofSystem);
        String suffix = (name.isEmpty() ? "" : "-" + name) + "._tcp." + domain;
        String tlsName = "_" + service + "-ssl" + suffix;
        String plainName = "_" + service + suffix;
        List<Name> tlsCandidates = servers.candidates(tlsName);
        List<Name> plainCandidates = servers.candidates(plainName);
        List<DnsException> failures = new ArrayList<>();
        for (int i = 0; i < tlsCandidates.size(); i++) {
            var tls = new SrvLookup(true, tlsName, servers.query(tlsCandidates.get(i), Type.SRV));
            var plain =
                    new SrvLookup(
                            false, plainName, servers.query(plainCandidates.get(i), Type.SRV));
            if (Stream.concat(tls.records(), plain.records()).findAny().isPresent()) {
                return List.of(tls, plain);
            }
            failures.add(DnsException.combine(tls.failure(), plain.failure()));
        }
        throw failures.stream()
                .filter(DnsException::isTemporary)
                .findFirst()
                .orElse(failures.getFirst());
    }

    /**
     * Looks up all addresses of a host.
     *
     * @return at least one address, in the order of the DNS response
     * @throws DnsException if there is none. The failure is temporary, because address records
     *     often appear later than the SRV records that refer to them
     */
    public List<InetAddress> lookupAddresses(String host) throws DnsException {
        boolean isIpLiteral = host.indexOf(':') >= 0 || host.matches("[0-9.]+");
        if (nameServers.isEmpty() || isIpLiteral) {
            try {
                return List.of(InetAddress.getAllByName(host));
            } catch (UnknownHostException e) {
                throw new DnsException("lookup " + host + ": no such host", true);
            }
        }
        Name name = nameServers.get().candidates(host).getFirst();
        Answer ipv4 = nameServers.get().query(name, Type.A);
        Answer ipv6 = nameServers.get().query(name, Type.AAAA);
        List<InetAddress> addresses = new ArrayList<>();
        records(ipv4, ARecord.class).forEach(record -> addresses.add(record.getAddress()));
        records(ipv6, AAAARecord.class).forEach(record -> addresses.add(record.getAddress()));
        if (addresses.isEmpty()) throw new DnsException(describeFailure(host, ipv4), true);
        return addresses;
    }

    private static <T extends Record> Stream<T> records(Answer answer, Class<T> type) {
        if (!(answer instanceof Answer.Records(var records))) return Stream.empty();
        return records.stream().filter(type::isInstance).map(type::cast);
    }

    private static String describeFailure(String name, Answer answer) {
        String reason =
                switch (answer) {
                    case Answer.Records(var records) ->
                            records.isEmpty()
                                    ? "no such host"
                                    : "its target is \".\", which means that the service is not available";
                    case Answer.Refused refused -> refused.reason();
                    case Answer.Failed failed -> failed.reason();
                };
        return "lookup " + name + ": " + reason;
    }

    /** The answer for the TLS name or the plaintext name of a service. */
    private record SrvLookup(boolean secure, String name, Answer answer) {
        /** The target "." means that the service is not available (RFC 2782). */
        Stream<SrvRecord> records() {
            return DnsResolver.records(answer, SRVRecord.class)
                    .filter(record -> !record.getTarget().equals(Name.root))
                    .map(record ->
                            new SrvRecord(
                                    secure,
                                    record.getPriority(),
                                    record.getWeight(),
                                    record.getTarget().toString(),
                                    record.getPort()))
                    .sorted(SrvRecord.PREFERENCE_ORDER);
        }

        DnsException failure() {
            return new DnsException(
                    describeFailure(name, answer), !(answer instanceof Answer.Records));
        }
    }
}
