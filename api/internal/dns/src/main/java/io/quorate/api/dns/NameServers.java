package io.quorate.api.dns;

import quorate.shaded.org.xbill.DNS.DClass;
import quorate.shaded.org.xbill.DNS.Flags;
import quorate.shaded.org.xbill.DNS.Message;
import quorate.shaded.org.xbill.DNS.Name;
import quorate.shaded.org.xbill.DNS.NameTooLongException;
import quorate.shaded.org.xbill.DNS.NioClient;
import quorate.shaded.org.xbill.DNS.Rcode;
import quorate.shaded.org.xbill.DNS.Record;
import quorate.shaded.org.xbill.DNS.ResolverConfig;
import quorate.shaded.org.xbill.DNS.Section;
import quorate.shaded.org.xbill.DNS.SimpleResolver;
import quorate.shaded.org.xbill.DNS.TextParseException;

import java.io.IOException;
import java.net.InetSocketAddress;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Objects;

/**
 * The name servers and the search list of a lookup, as in resolv.conf(5). Thread-safe.
 *
 * <p>dnsjava's {@code Lookup} does not fit: it reports a refusal like any other failure, and does
 * not try the next server after one.
 *
 * @param ndots a name with fewer dots is tried in the search domains first
 */
record NameServers(List<InetSocketAddress> servers, List<Name> searchList, int ndots) {
    private static final Duration QUERY_TIMEOUT = Duration.ofSeconds(3);
    private static final int ATTEMPTS = 2;
    private static final Answer REFUSED = new Answer.Refused("the name server refused the query");

    /** The result of a query. */
    sealed interface Answer {
        /** All records of the name and type; empty if there are none. */
        record Records(List<Record> records) implements Answer {}

        /** Every server has declined to answer, as some do for names that they do not know. */
        record Refused(String reason) implements Answer {}

        /** It is unknown whether there are records. */
        record Failed(String reason) implements Answer {}
    }

    /** Reads the current configuration of the system. */
    static NameServers ofSystem() {
        var config = new ResolverConfig();
        return new NameServers(config.servers(), config.searchPath(), config.ndots());
    }

    /**
     * Returns the absolute names to try for a name, in order.
     *
     * @throws DnsException if the name is invalid
     */
    List<Name> candidates(String text) throws DnsException {
        if (text.chars().anyMatch(Character::isWhitespace)) {
            throw new DnsException("lookup \"" + text + "\": the name contains white space", false);
        }
        try {
            Name name = Name.fromString(text);
            if (name.isAbsolute()) return List.of(name);
            List<Name> names = new ArrayList<>();
            for (Name domain : searchList) names.add(Name.concatenate(name, domain));
            int position = name.labels() > ndots ? 0 : names.size();
            names.add(position, Name.concatenate(name, Name.root));
            return names;
        } catch (TextParseException | NameTooLongException e) {
            throw new DnsException("lookup " + text + ": invalid domain name", false);
        }
    }

    /** Asks the servers in turn until one answers. Blocks for up to 6 seconds for each server. */
    Answer query(Name name, int type) {
        Answer answer = REFUSED;
        for (List<InetSocketAddress> attempt : Collections.nCopies(ATTEMPTS, servers)) {
            for (InetSocketAddress server : attempt) {
                switch (query(server, name, type)) {
                    case Answer.Records records -> {
                        return records;
                    }
                    case Answer.Failed failure -> answer = failure;
                    case Answer.Refused refusal -> {
                        if (answer instanceof Answer.Refused) answer = refusal;
                    }
                }
            }
        }
        return answer;
    }

    private static Answer query(InetSocketAddress server, Name name, int type) {
        String serverName = "name server " + server.getHostString() + ":" + server.getPort();
        if (server.isUnresolved()) return new Answer.Failed("cannot resolve " + serverName);
        Message response;
        try {
            response = send(server, Message.newQuery(Record.newRecord(name, type, DClass.IN)));
        } catch (IOException e) {
            return new Answer.Failed(
                    "no complete answer from %s; check that it is reachable over UDP and TCP (%s)"
                            .formatted(
                                    serverName,
                                    Objects.requireNonNullElse(
                                            e.getMessage(), e.getClass().getSimpleName())));
        }
        if (isLameReferral(response)) {
            return new Answer.Refused(
                    serverName + " is not authoritative for the name, and does not recurse");
        }
        return switch (response.getRcode()) {
            case Rcode.NOERROR, Rcode.NXDOMAIN ->
                    new Answer.Records(
                            response.getSection(Section.ANSWER).stream()
                                    .filter(record -> record.getType() == type)
                                    .toList());
            case Rcode.REFUSED -> REFUSED;
            default ->
                    new Answer.Failed(
                            serverName + " answered " + Rcode.string(response.getRcode()));
        };
    }

    /** Such an empty answer does not show that the name has no records (RFC 2308, section 2.2). */
    private static boolean isLameReferral(Message response) {
        return response.getRcode() == Rcode.NOERROR
                && response.getSection(Section.ANSWER).isEmpty()
                && !response.getHeader().getFlag(Flags.AA)
                && !response.getHeader().getFlag(Flags.RA);
    }

    /**
     * Sends a query, and repeats it over TCP if the answer is truncated. dnsjava has one selector
     * thread for all queries, which must not outlive an embedded member.
     */
    private static synchronized Message send(InetSocketAddress server, Message query)
            throws IOException {
        var resolver = new SimpleResolver(server);
        resolver.setTimeout(QUERY_TIMEOUT);
        try {
            return resolver.send(query);
        } finally {
            NioClient.close();
        }
    }
}
