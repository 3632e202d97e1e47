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
 * Asks DNS. Each question is a new one: nothing is remembered here. Blocks for up to a quarter of a
 * minute for a name server that does not answer. Any thread.
 */
public final class DnsResolver {
    /**
     * What the machine uses: its name servers for services, and for addresses its files too. The
     * system property {@code java.naming.provider.url} names another server for services.
     */
    public static final DnsResolver SYSTEM = new DnsResolver("");

    private final String server;

    private DnsResolver(String server) {
        this.server = server;
    }

    /** One name server alone, such as {@code dns://127.0.0.1:8600}. */
    public static DnsResolver forServer(String server) {
        return new DnsResolver(server);
    }

    /**
     * All places where a service of a cluster runs, those with TLS first; what DNS tells of one
     * kind is enough.
     *
     * @param service {@code etcd-server} or {@code etcd-client}
     * @param name of one cluster among several of the domain; may be empty
     * @return at least one
     * @throws DnsException when there is none of either kind
     */
    public List<SrvRecord> lookupServices(String service, String name, String domain)
            throws DnsException {
        List<SrvRecord> found = new ArrayList<>();
        List<DnsException> failures = new ArrayList<>();
        for (boolean secure : new boolean[] {true, false}) {
            try {
                found.addAll(lookupServices(secure, service, name, domain));
            } catch (DnsException e) {
                failures.add(e);
            }
        }
        if (!found.isEmpty()) return found;
        throw DnsException.combine(failures.getFirst(), failures.getLast());
    }

    /**
     * The places of one kind: what stands under {@code _SERVICE-ssl-NAME._tcp.DOMAIN}, or without
     * {@code -ssl} (DN-01 to DN-03).
     *
     * @return at least one, the lowest priority first
     * @throws DnsException when there is none
     */
    public List<SrvRecord> lookupServices(
            boolean secure, String service, String name, String domain) throws DnsException {
        String label = "_" + service + (secure ? "-ssl" : "") + (name.isEmpty() ? "" : "-" + name);
        List<SrvRecord> services = new ArrayList<>();
        for (String record : lookupRecords(label + "._tcp." + domain, "SRV")) {
            services.add(SrvRecord.parse(secure, record));
        }
        return services.stream().sorted(SrvRecord.ORDER).toList();
    }

    /**
     * All addresses of a host, in the order of the answer.
     *
     * @return at least one
     * @throws DnsException when there is none yet: hosts come later than the records that name them
     */
    public List<InetAddress> lookupAddresses(String host) throws DnsException {
        boolean literal = host.indexOf(':') >= 0 || host.matches("[0-9.]+");
        try {
            if (server.isEmpty() || literal) return List.of(InetAddress.getAllByName(host));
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
            if (addresses.isEmpty()) throw new DnsException(failures.getFirst().getMessage(), true);
            return addresses;
        } catch (UnknownHostException e) {
            throw new DnsException("lookup " + host + ": no such host", true);
        }
    }

    @SuppressWarnings("BanJNDI") // Reads DNS attributes only; no object is looked up.
    private List<String> lookupRecords(String name, String type) throws DnsException {
        Hashtable<String, String> settings = new Hashtable<>();
        settings.put("java.naming.factory.initial", "com.sun.jndi.dns.DnsContextFactory");
        if (!server.isEmpty()) settings.put("java.naming.provider.url", server);
        try {
            InitialDirContext dns = new InitialDirContext(settings);
            try {
                Attribute records =
                        dns.getAttributes(new CompositeName().add(name), new String[] {type})
                                .get(type);
                if (records == null) throw noSuchHost(name);
                List<String> values = new ArrayList<>();
                NamingEnumeration<?> enumeration = records.getAll();
                while (enumeration.hasMore()) values.add(String.valueOf(enumeration.next()));
                return values;
            } finally {
                dns.close();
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
