package io.quorate.api.tls;

import io.quorate.api.tls.Draft.Issued;

import java.math.BigInteger;
import java.net.InetAddress;
import java.net.UnknownHostException;
import java.security.GeneralSecurityException;
import java.security.KeyFactory;
import java.security.KeyPair;
import java.security.spec.RSAPublicKeySpec;
import java.util.ArrayList;
import java.util.List;

/** Certificates as people make them, right and wrong, and what Go says to each. */
final class CertificateCases {
    private static final String UNKNOWN = "x509: certificate signed by unknown authority";
    private static final String USAGE = "x509: certificate specifies an incompatible key usage";
    private static final String EXPIRED = "x509: certificate has expired or is not yet valid: ";
    private static final String INSECURE = "x509: cannot verify signature: insecure algorithm ";
    private static final String CANNOT_SIGN =
            "x509: invalid signature: parent certificate cannot sign this kind of certificate";
    private static final String NOT_FOR_NAME =
            "x509: a root or intermediate certificate is not authorized to sign for this name: ";
    private static final String UNHANDLED = "x509: unhandled critical extension";

    private static final KeyPair RSA = Draft.keys("RSA", 2048);
    private static final KeyPair SMALL_RSA = Draft.keys("RSA", 512);

    private final List<Case> all = new ArrayList<>();
    private final Issued root = new Draft("root").authority().bySelf();
    private final Issued rsaRoot = new Draft("rsa root").keys(RSA).authority().bySelf();
    private final Issued between = new Draft("between").authority().by(root);

    /**
     * One who shows certificates, and one who judges them.
     *
     * @param host that a client connects to; empty where a server judges a client
     * @param says a part of Go's refusal; empty when all is well
     * @param shown the first has a key
     * @param trusted by the one who judges
     */
    record Case(String name, String host, String says, List<Issued> shown, List<Issued> trusted) {
        @Override
        public String toString() {
            return name;
        }
    }

    static List<Case> all() {
        CertificateCases cases = new CertificateCases();
        cases.usages();
        cases.signatures();
        cases.hosts();
        cases.times();
        cases.chains();
        cases.constraints();
        cases.clients();
        return cases.all;
    }

    private void server(String name, String says, Issued... shown) {
        add(name, "localhost", says, List.of(shown), List.of(root));
    }

    private void add(
            String name, String host, String says, List<Issued> shown, List<Issued> trusted) {
        all.add(new Case(name, host, says, shown, trusted));
    }

    private static Draft local() {
        return new Draft("member").hosts("localhost");
    }

    private void usages() {
        int kubernetes = Draft.KEY_ENCIPHERMENT | Draft.DATA_ENCIPHERMENT;
        server("no usage told", "", local().by(root));
        server("key usage of the Kubernetes manual", "", local().uses(kubernetes).by(root));
        add(
                "the same with RSA",
                "localhost",
                "",
                List.of(local().keys(RSA).uses(kubernetes).by(rsaRoot)),
                List.of(rsaRoot));
        server("key usage for lists alone", "", local().uses(Draft.CRL_SIGN).by(root));
        server("purpose of servers", "", local().purposes(Draft.SERVER_AUTH).by(root));
        server("any purpose", "", local().purposes("2.5.29.37.0").by(root));
        server("purpose of clients", USAGE, local().purposes(Draft.CLIENT_AUTH).by(root));
        server("purpose of code", USAGE, local().purposes("1.3.6.1.5.5.7.3.3").by(root));
        Issued forClients =
                new Draft("for clients").authority().purposes(Draft.CLIENT_AUTH).by(root);
        server("purpose forbidden above", USAGE, local().by(forClients), forClients);
        server(
                "purpose taken against the one above",
                USAGE,
                local().purposes(Draft.SERVER_AUTH).by(forClients),
                forClients);
        Issued narrow = new Draft("narrow").authority().purposes(Draft.CLIENT_AUTH).bySelf();
        add(
                "purpose forbidden at the root",
                "localhost",
                USAGE,
                List.of(local().by(narrow)),
                List.of(narrow));
    }

    private void signatures() {
        server(
                "SHA-1 with ECDSA",
                INSECURE + "ECDSA-SHA1",
                local().signature("SHA1withECDSA").by(root));
        rsa("SHA-1 with RSA", INSECURE + "SHA1-RSA", local().signature("SHA1withRSA"));
        rsa("MD5", INSECURE + "MD5-RSA", local().signature("MD5withRSA"));
        rsa("SHA-224", "algorithm unimplemented", local().signature("SHA224withRSA"));
        rsa("PSS", "", local().pss(32));
        rsa("PSS with a short salt", "algorithm unimplemented", local().pss(20));
        Issued weakBetween = new Draft("weak").authority().signature("SHA1withECDSA").by(root);
        server("SHA-1 above", UNKNOWN, local().by(weakBetween), weakBetween);
        Issued oldRoot = new Draft("old").authority().signature("SHA1withECDSA").bySelf();
        add("SHA-1 at the root", "localhost", "", List.of(local().by(oldRoot)), List.of(oldRoot));
        Issued edwards = new Draft("ed").keys(Draft.keys("Ed25519", 0)).authority().bySelf();
        add("Ed25519", "localhost", "", List.of(local().by(edwards)), List.of(edwards));
        Issued small = new Draft("small").keys(SMALL_RSA).authority().bySelf();
        add(
                "signer with 512 bits",
                "localhost",
                "512-bit keys are insecure",
                List.of(local().by(small)),
                List.of(small));
        Issued huge = new Draft("huge").keys(hugeKey()).by(root);
        server(
                "one of more than 8192 bits among them",
                "RSA key larger than 8192 bits",
                local().by(root),
                huge);
    }

    private void rsa(String name, String says, Draft draft) {
        add(name, "localhost", says, List.of(draft.by(rsaRoot)), List.of(rsaRoot));
    }

    /** Nobody signs with it. */
    private static KeyPair hugeKey() {
        try {
            BigInteger modulus = BigInteger.ONE.shiftLeft(8200).add(BigInteger.ONE);
            var key = new RSAPublicKeySpec(modulus, BigInteger.valueOf(65537));
            return new KeyPair(KeyFactory.getInstance("RSA").generatePublic(key), RSA.getPrivate());
        } catch (GeneralSecurityException e) {
            throw new AssertionError(e);
        }
    }

    private void hosts() {
        String common = "x509: certificate relies on legacy Common Name field, use SANs instead";
        host("localhost", common, new Draft("localhost"));
        host(
                "localhost",
                "is not valid for any names, but wanted to match localhost",
                new Draft("a"));
        host(
                "localhost",
                "x509: certificate is valid for a.example, b, not localhost",
                new Draft("localhost").hosts("a.example", "b"));
        host("127.0.0.1", "", new Draft("a").hosts("127.0.0.1", "localhost"));
        host(
                "127.0.0.1",
                "because it doesn't contain any IP SANs",
                new Draft("127.0.0.1").hosts("localhost"));
        host(
                "127.0.0.1",
                "x509: certificate is valid for 10.0.0.1, not 127.0.0.1",
                new Draft("a").hosts("10.0.0.1"));
        host(
                "127.0.0.1",
                "because it doesn't contain any IP SANs",
                new Draft("a").extension("2.5.29.17", false, Der.sequence(Draft.dns("127.0.0.1"))));
        host("::1", "", new Draft("a").hosts("::1"));
        host("a.example.com", "", new Draft("a").hosts("*.example.com"));
        host("A.example.com", "", new Draft("a").hosts("a.EXAMPLE.com"));
        host("example.com", "not example.com", new Draft("a").hosts("*.example.com"));
        host("a.b.example.com", "not a.b.example.com", new Draft("a").hosts("*.example.com"));
        host("ab.example.com", "not ab.example.com", new Draft("a").hosts("a*.example.com"));
        host("a_b.example.com", "", new Draft("a").hosts("a_b.example.com"));
        host("a.example.com.", "", new Draft("a").hosts("a.example.com"));
        host("localhost", "", withUri("no-scheme"));
    }

    /** A certificate for localhost that also has a URI as an alternative name. */
    private static Draft withUri(String uri) {
        byte[] names = Der.sequence(Draft.dns("localhost"), Der.tagged(0x86, uri.getBytes()));
        return new Draft("a").extension("2.5.29.17", false, names);
    }

    private void host(String host, String says, Draft draft) {
        add("host " + host + ", " + all.size(), host, says, List.of(draft.by(root)), List.of(root));
    }

    private void times() {
        server("run out", EXPIRED, local().days(-9, -1).by(root));
        server("not yet valid", EXPIRED, local().days(1, 9).by(root));
        Issued gone = new Draft("gone").authority().days(-9, -1).bySelf();
        add("run out at the root", "localhost", EXPIRED, List.of(local().by(gone)), List.of(gone));
        Issued above = new Draft("above").authority().days(-9, -1).by(root);
        server("run out above", EXPIRED, local().by(above), above);
    }

    private void chains() {
        Issued leaf = local().by(between);
        server("one between", "", leaf, between);
        server("one between that is not shown", UNKNOWN, leaf);
        add("one between that is trusted itself", "localhost", "", List.of(leaf), List.of(between));
        Issued deep = new Draft("deep").authority().by(between);
        Issued stranger = new Draft("stranger").bySelf();
        server("others shown in any order", "", local().by(deep), stranger, between, deep);
        add("of a stranger", "localhost", UNKNOWN, List.of(local().by(root)), List.of(stranger));
        Issued renewed = new Draft("root").authority().bySelf();
        add("of a namesake", "localhost", UNKNOWN, List.of(local().by(root)), List.of(renewed));
        add(
                "two authorities of one name",
                "localhost",
                "",
                List.of(local().by(root)),
                List.of(renewed, root));
        Issued self = local().bySelf();
        add("trusted itself", "localhost", "", List.of(self), List.of(self));
        Issued past = local().days(-9, -1).bySelf();
        add("trusted itself and run out", "localhost", EXPIRED, List.of(past), List.of(past));
        Issued plain = new Draft("plain").by(root);
        server("signed by one who may not", CANNOT_SIGN, local().by(plain), plain);
        Issued mute = new Draft("mute").authority().uses(Draft.CRL_SIGN).by(root);
        server("signed by one for lists alone", CANNOT_SIGN, local().by(mute), mute);
        Issued signer = new Draft("signer").authority().uses(Draft.CERT_SIGN).by(root);
        server("signed by one for certificates", "", local().by(signer), signer);
        Issued last = new Draft("last").authority(0).by(root);
        Issued beyond = new Draft("beyond").authority().by(last);
        server("signed by the last that may", "", local().by(last), last);
        server("one too many", "too many intermediates", local().by(beyond), beyond, last);
        Issued first = new Draft("first").version(1).bySelf();
        add("root of version 1", "localhost", "", List.of(local().by(first)), List.of(first));
        Issued one = new Draft("one").version(1).by(root);
        server(
                "version 1 between",
                "not authorized to sign other certificates",
                local().by(one),
                one);
        server("number below zero", "x509: negative serial number", local().serial(-5).by(root));
        byte[] nothing = {5, 0};
        server("something new", "", local().extension("1.2.3.4", false, nothing).by(root));
        server(
                "something new and critical",
                UNHANDLED,
                local().extension("1.2.3.4", true, nothing).by(root));
    }

    private void constraints() {
        below("permitted", "", new Draft("c").permitted(Draft.dns("localhost")), local());
        below(
                "with a dot",
                "",
                new Draft("c").permitted(Draft.dns(".example.com"), Draft.dns("localhost")),
                new Draft("m").hosts("localhost", "a.example.com"));
        below(
                "not permitted",
                NOT_FOR_NAME,
                new Draft("c").permitted(Draft.dns("example.com")),
                local());
        below(
                "one of two not permitted",
                NOT_FOR_NAME,
                new Draft("c").permitted(Draft.dns("localhost")),
                new Draft("m").hosts("localhost", "b.example"));
        below("excluded", NOT_FOR_NAME, new Draft("c").excluded(Draft.dns("localhost")), local());
        below("another excluded", "", new Draft("c").excluded(Draft.dns("calhost")), local());
        below(
                "excluded behind a star",
                NOT_FOR_NAME,
                new Draft("c").excluded(Draft.dns("a.example.com")),
                new Draft("m").hosts("localhost", "*.example.com"));
        below(
                "address permitted",
                "",
                new Draft("c").permitted(network("10.0.0.0", "255.0.0.0")),
                new Draft("m").hosts("localhost", "10.1.2.3"));
        below(
                "address not permitted",
                NOT_FOR_NAME,
                new Draft("c").permitted(network("10.0.0.0", "255.0.0.0")),
                new Draft("m").hosts("localhost", "11.1.2.3"));
        below(
                "URI with an underscore permitted",
                "",
                new Draft("c").permitted(Der.tagged(0x86, ".example".getBytes())),
                withUri("spiffe://trust_domain.example/etcd"));
        byte[] subject = Der.tagged(0xa4, Der.sequence());
        below("by subject", UNHANDLED, new Draft("c").permitted(subject), local());
    }

    private void below(String name, String says, Draft above, Draft draft) {
        Issued constrained = above.authority().by(root);
        server("names: " + name, says, draft.by(constrained), constrained);
        Issued top = above.bySelf();
        add("names at the root: " + name, "localhost", says, List.of(draft.by(top)), List.of(top));
    }

    private static byte[] network(String address, String mask) {
        try {
            return Der.tagged(
                    0x87,
                    InetAddress.getByName(address).getAddress(),
                    InetAddress.getByName(mask).getAddress());
        } catch (UnknownHostException e) {
            throw new AssertionError(e);
        }
    }

    private void clients() {
        client("", new Draft("alice"));
        client("", new Draft("alice").purposes(Draft.CLIENT_AUTH));
        client("", new Draft("alice").purposes(Draft.SERVER_AUTH, Draft.CLIENT_AUTH));
        client("", new Draft("alice").uses(Draft.KEY_ENCIPHERMENT));
        client("", new Draft("alice").uses(Draft.DIGITAL_SIGNATURE).hosts("elsewhere.example"));
        client(USAGE, new Draft("alice").purposes(Draft.SERVER_AUTH));
        client(EXPIRED, new Draft("alice").days(-9, -1));
        client(INSECURE, new Draft("alice").signature("SHA1withECDSA"));
        Issued local = new Draft("local").authority().permitted(Draft.dns("example.com")).bySelf();
        add(
                "client without hosts below names",
                "",
                "",
                List.of(new Draft("alice").by(local)),
                List.of(local));
        add(
                "client of a stranger",
                "",
                UNKNOWN,
                List.of(new Draft("alice").bySelf()),
                List.of(root));
    }

    private void client(String says, Draft draft) {
        add("client " + all.size(), "", says, List.of(draft.by(root)), List.of(root));
    }
}
