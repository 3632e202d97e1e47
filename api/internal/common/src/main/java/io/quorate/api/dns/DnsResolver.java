package io.quorate.api.dns;

import java.net.InetAddress;
import java.net.UnknownHostException;
import java.util.ArrayList;
import java.util.Hashtable;
import java.util.List;

import javax.naming.CompositeName;
import javax.naming.NameNotFoundException;
import javax.naming.NamingEnumeration;
import javax.naming.NamingException;
import javax.naming.directory.Attribute;
import javax.naming.directory.InitialDirContext;

/**
 * Performs DNS lookups, without caching. A lookup blocks for up to 15 seconds if the name server
 * does not respond. Thread-safe.
 */
public final class DnsResolver {
    /**
     * The system resolver. It uses the configured name servers for SRV records, and also the hosts
     * file for addresses. The system property {@code java.naming.provider.url} overrides the name
     * server for SRV records.
     */
    public static final DnsResolver SYSTEM = new DnsResolver("");

    private final String nameServerUrl;

    private DnsResolver(String nameServerUrl) {
        this.nameServerUrl = nameServerUrl;
    }

    /**
     * Returns a resolver that queries only the given name server, such as {@code
     * dns://127.0.0.1:8600}.
     */
    public static DnsResolver forServer(String nameServerUrl) {
        return new DnsResolver(nameServerUrl);
    }

    /**
     * Looks up both the TLS and the plaintext SRV records of a service. It is sufficient that one
     * of the two lookups succeeds.
     *
     * @param service {@code etcd-server} or {@code etcd-client}
     * @param name the suffix that distinguishes several clusters in one domain; may be empty
     * @return at least one record, TLS records first
     * @throws DnsException if both lookups fail
     */
    public List<SrvRecord> lookupServices(String service, String name, String domain)
            throws DnsException {
        List<SrvRecord> records = new ArrayList<>();
        List<DnsException> failures = new ArrayList<>();
        for (boolean secure : new boolean[] {true, false}) {
            try {
                records.addAll(lookupServices(secure, service, name, domain));
            } catch (DnsException e) {
                failures.add(e);
            }
        }
        if (!records.isEmpty()) return records;
        throw DnsException.combine(failures.getFirst(), failures.getLast());
    }

    /**
     * Looks up the SRV records of {@code _SERVICE-ssl-NAME._tcp.DOMAIN}, or without {@code -ssl} if
     * {@code secure} is false.
     *
     * @return at least one record, in ascending order of priority value
     * @throws DnsException if there is none
     */
    public List<SrvRecord> lookupServices(
            boolean secure, String service, String name, String domain) throws DnsException {
        String label = "_" + service + (secure ? "-ssl" : "") + (name.isEmpty() ? "" : "-" + name);
        List<SrvRecord> services = new ArrayList<>();
        for (String record : lookupRecords(label + "._tcp." + domain, "SRV")) {
            services.add(SrvRecord.parse(secure, record));
        }
        return services.stream().sorted(SrvRecord.PREFERENCE_ORDER).toList();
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
        try {
            if (nameServerUrl.isEmpty() || isIpLiteral) {
                return List.of(InetAddress.getAllByName(host));
            }
            List<InetAddress> addresses = new ArrayList<>();
            List<DnsException> failures = new ArrayList<>();
            for (String type : List.of("A", "AAAA")) {
                try {
                    for (String text : lookupRecords(host, type)) {
                        addresses.add(InetAddress.getByName(text));
                    }
                } catch (DnsException e) {
                    failures.add(e);
                }
            }
            if (addresses.isEmpty()) {
                throw new DnsException(String.valueOf(failures.getFirst().getMessage()), true);
            }
            return addresses;
        } catch (UnknownHostException e) {
            throw new DnsException("lookup " + host + ": no such host", true);
        }
    }

    @SuppressWarnings("BanJNDI") // Reads DNS attributes only; no object is looked up.
    private List<String> lookupRecords(String name, String type) throws DnsException {
        Hashtable<String, String> environment = new Hashtable<>();
        environment.put("java.naming.factory.initial", "com.sun.jndi.dns.DnsContextFactory");
        if (!nameServerUrl.isEmpty()) environment.put("java.naming.provider.url", nameServerUrl);
        try {
            InitialDirContext context = new InitialDirContext(environment);
            try {
                Attribute records =
                        context.getAttributes(new CompositeName().add(name), new String[] {type})
                                .get(type);
                if (records == null) throw noSuchHost(name);
                List<String> values = new ArrayList<>();
                NamingEnumeration<?> enumeration = records.getAll();
                while (enumeration.hasMore()) values.add(String.valueOf(enumeration.next()));
                return values;
            } finally {
                context.close();
            }
        } catch (NameNotFoundException e) {
            throw noSuchHost(name);
        } catch (NamingException e) {
            String reason = e.getMessage() == null ? e.getClass().getSimpleName() : e.getMessage();
            throw new DnsException("lookup " + name + ": " + reason, true);
        }
    }

    private static DnsException noSuchHost(String name) {
        return new DnsException("lookup " + name + ": no such host", false);
    }
}
