package io.quorate.api.tls.x509;

import io.quorate.api.tls.pem.Der;
import io.quorate.api.tls.x509.TestCertificateBuilder.IssuedCertificate;

import java.math.BigInteger;
import java.net.InetAddress;
import java.net.UnknownHostException;
import java.security.GeneralSecurityException;
import java.security.KeyFactory;
import java.security.KeyPair;
import java.security.spec.RSAPublicKeySpec;
import java.util.ArrayList;
import java.util.List;

/** Valid and invalid certificates as they occur in practice, each with Go's verdict. */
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

    private static final KeyPair RSA = TestCertificateBuilder.keys("RSA", 2048);
    private static final KeyPair SMALL_RSA = TestCertificateBuilder.keys("RSA", 512);

    private final List<Case> all = new ArrayList<>();
    private final IssuedCertificate root = new TestCertificateBuilder("root").ca().selfSign();
    private final IssuedCertificate rsaRoot =
            new TestCertificateBuilder("rsa root").keys(RSA).ca().selfSign();
    private final IssuedCertificate intermediate =
            new TestCertificateBuilder("between").ca().signWith(root);

    /**
     * One handshake scenario.
     *
     * @param name the display name
     * @param host the host that the client connects to; empty if a server verifies a client
     *     certificate
     * @param expectedError a substring of Go's error message; empty if the certificate is valid
     * @param presented the presented chain, leaf first
     * @param trusted the CA certificates of the verifying side
     */
    record Case(
            String name,
            String host,
            String expectedError,
            List<IssuedCertificate> presented,
            List<IssuedCertificate> trusted) {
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
        cases.validityPeriods();
        cases.chains();
        cases.constraints();
        cases.clients();
        return cases.all;
    }

    private void server(String name, String expectedError, IssuedCertificate... presented) {
        add(name, "localhost", expectedError, List.of(presented), List.of(root));
    }

    private void add(
            String name,
            String host,
            String expectedError,
            List<IssuedCertificate> presented,
            List<IssuedCertificate> trusted) {
        all.add(new Case(name, host, expectedError, presented, trusted));
    }

    private static TestCertificateBuilder localhostCertificate() {
        return new TestCertificateBuilder("member").hosts("localhost");
    }

    private void usages() {
        int kubernetes =
                TestCertificateBuilder.KEY_ENCIPHERMENT | TestCertificateBuilder.DATA_ENCIPHERMENT;
        server("no key usage", "", localhostCertificate().signWith(root));
        server(
                "key usage from the Kubernetes documentation",
                "",
                localhostCertificate().keyUsage(kubernetes).signWith(root));
        add(
                "key usage from the Kubernetes documentation, RSA",
                "localhost",
                "",
                List.of(localhostCertificate().keys(RSA).keyUsage(kubernetes).signWith(rsaRoot)),
                List.of(rsaRoot));
        server(
                "key usage cRLSign only",
                "",
                localhostCertificate().keyUsage(TestCertificateBuilder.CRL_SIGN).signWith(root));
        server(
                "extended key usage serverAuth",
                "",
                localhostCertificate()
                        .extendedKeyUsage(TestCertificateBuilder.SERVER_AUTH)
                        .signWith(root));
        server(
                "any extended key usage",
                "",
                localhostCertificate().extendedKeyUsage("2.5.29.37.0").signWith(root));
        server(
                "extended key usage clientAuth",
                USAGE,
                localhostCertificate()
                        .extendedKeyUsage(TestCertificateBuilder.CLIENT_AUTH)
                        .signWith(root));
        server(
                "extended key usage codeSigning",
                USAGE,
                localhostCertificate().extendedKeyUsage("1.3.6.1.5.5.7.3.3").signWith(root));
        IssuedCertificate clientOnlyCa =
                new TestCertificateBuilder("client-only CA")
                        .ca()
                        .extendedKeyUsage(TestCertificateBuilder.CLIENT_AUTH)
                        .signWith(root);
        server(
                "serverAuth not permitted by the intermediate",
                USAGE,
                localhostCertificate().signWith(clientOnlyCa),
                clientOnlyCa);
        server(
                "leaf claims serverAuth that the intermediate does not permit",
                USAGE,
                localhostCertificate()
                        .extendedKeyUsage(TestCertificateBuilder.SERVER_AUTH)
                        .signWith(clientOnlyCa),
                clientOnlyCa);
        IssuedCertificate clientOnlyRoot =
                new TestCertificateBuilder("narrow")
                        .ca()
                        .extendedKeyUsage(TestCertificateBuilder.CLIENT_AUTH)
                        .selfSign();
        add(
                "serverAuth not permitted by the root",
                "localhost",
                USAGE,
                List.of(localhostCertificate().signWith(clientOnlyRoot)),
                List.of(clientOnlyRoot));
    }

    private void signatures() {
        server(
                "SHA-1 with ECDSA",
                INSECURE + "ECDSA-SHA1",
                localhostCertificate().signature("SHA1withECDSA").signWith(root));
        rsa(
                "SHA-1 with RSA",
                INSECURE + "SHA1-RSA",
                localhostCertificate().signature("SHA1withRSA"));
        rsa("MD5", INSECURE + "MD5-RSA", localhostCertificate().signature("MD5withRSA"));
        rsa(
                "SHA-224",
                "algorithm unimplemented",
                localhostCertificate().signature("SHA224withRSA"));
        rsa("PSS", "", localhostCertificate().pss(32));
        rsa("PSS with a short salt", "algorithm unimplemented", localhostCertificate().pss(20));
        IssuedCertificate weakIntermediate =
                new TestCertificateBuilder("weak").ca().signature("SHA1withECDSA").signWith(root);
        server(
                "SHA-1 intermediate",
                UNKNOWN,
                localhostCertificate().signWith(weakIntermediate),
                weakIntermediate);
        IssuedCertificate oldRoot =
                new TestCertificateBuilder("old").ca().signature("SHA1withECDSA").selfSign();
        add(
                "SHA-1 root",
                "localhost",
                "",
                List.of(localhostCertificate().signWith(oldRoot)),
                List.of(oldRoot));
        IssuedCertificate edwards =
                new TestCertificateBuilder("ed")
                        .keys(TestCertificateBuilder.keys("Ed25519", 0))
                        .ca()
                        .selfSign();
        add(
                "Ed25519",
                "localhost",
                "",
                List.of(localhostCertificate().signWith(edwards)),
                List.of(edwards));
        IssuedCertificate small =
                new TestCertificateBuilder("small").keys(SMALL_RSA).ca().selfSign();
        add(
                "512-bit issuer key",
                "localhost",
                "512-bit keys are insecure",
                List.of(localhostCertificate().signWith(small)),
                List.of(small));
        IssuedCertificate huge = new TestCertificateBuilder("huge").keys(hugeKey()).signWith(root);
        server(
                "unrelated certificate with more than 8192 bits",
                "RSA key larger than 8192 bits",
                localhostCertificate().signWith(root),
                huge);
    }

    private void rsa(String name, String expectedError, TestCertificateBuilder builder) {
        add(name, "localhost", expectedError, List.of(builder.signWith(rsaRoot)), List.of(rsaRoot));
    }

    /** Returns an oversized public key, which is never used for signing. */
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
        String legacyCommonName =
                "x509: certificate relies on legacy Common Name field, use SANs instead";
        host("localhost", legacyCommonName, new TestCertificateBuilder("localhost"));
        host(
                "localhost",
                "is not valid for any names, but wanted to match localhost",
                new TestCertificateBuilder("a"));
        host(
                "localhost",
                "x509: certificate is valid for a.example, b, not localhost",
                new TestCertificateBuilder("localhost").hosts("a.example", "b"));
        host("127.0.0.1", "", new TestCertificateBuilder("a").hosts("127.0.0.1", "localhost"));
        host(
                "127.0.0.1",
                "because it doesn't contain any IP SANs",
                new TestCertificateBuilder("127.0.0.1").hosts("localhost"));
        host(
                "127.0.0.1",
                "x509: certificate is valid for 10.0.0.1, not 127.0.0.1",
                new TestCertificateBuilder("a").hosts("10.0.0.1"));
        host(
                "127.0.0.1",
                "because it doesn't contain any IP SANs",
                new TestCertificateBuilder("a")
                        .extension(
                                "2.5.29.17",
                                false,
                                Der.sequence(TestCertificateBuilder.dns("127.0.0.1"))));
        host("::1", "", new TestCertificateBuilder("a").hosts("::1"));
        host("a.example.com", "", new TestCertificateBuilder("a").hosts("*.example.com"));
        host("A.example.com", "", new TestCertificateBuilder("a").hosts("a.EXAMPLE.com"));
        host(
                "example.com",
                "not example.com",
                new TestCertificateBuilder("a").hosts("*.example.com"));
        host(
                "a.b.example.com",
                "not a.b.example.com",
                new TestCertificateBuilder("a").hosts("*.example.com"));
        host(
                "ab.example.com",
                "not ab.example.com",
                new TestCertificateBuilder("a").hosts("a*.example.com"));
        host("a_b.example.com", "", new TestCertificateBuilder("a").hosts("a_b.example.com"));
        host("a.example.com.", "", new TestCertificateBuilder("a").hosts("a.example.com"));
        host("localhost", "", withUri("no-scheme"));
    }

    /** Returns a certificate for localhost that also has a URI as an alternative name. */
    private static TestCertificateBuilder withUri(String uri) {
        byte[] names =
                Der.sequence(
                        TestCertificateBuilder.dns("localhost"), Der.tagged(0x86, uri.getBytes()));
        return new TestCertificateBuilder("a").extension("2.5.29.17", false, names);
    }

    private void host(String host, String expectedError, TestCertificateBuilder builder) {
        add(
                "host " + host + ", " + all.size(),
                host,
                expectedError,
                List.of(builder.signWith(root)),
                List.of(root));
    }

    private void validityPeriods() {
        server("expired", EXPIRED, localhostCertificate().validDays(-9, -1).signWith(root));
        server("not yet valid", EXPIRED, localhostCertificate().validDays(1, 9).signWith(root));
        IssuedCertificate expiredRoot =
                new TestCertificateBuilder("gone").ca().validDays(-9, -1).selfSign();
        add(
                "expired root",
                "localhost",
                EXPIRED,
                List.of(localhostCertificate().signWith(expiredRoot)),
                List.of(expiredRoot));
        IssuedCertificate expiredIntermediate =
                new TestCertificateBuilder("above").ca().validDays(-9, -1).signWith(root);
        server(
                "expired intermediate",
                EXPIRED,
                localhostCertificate().signWith(expiredIntermediate),
                expiredIntermediate);
    }

    private void chains() {
        IssuedCertificate leaf = localhostCertificate().signWith(intermediate);
        server("one intermediate", "", leaf, intermediate);
        server("missing intermediate", UNKNOWN, leaf);
        add("trusted intermediate", "localhost", "", List.of(leaf), List.of(intermediate));
        IssuedCertificate deep = new TestCertificateBuilder("deep").ca().signWith(intermediate);
        IssuedCertificate unrelated = new TestCertificateBuilder("stranger").selfSign();
        server(
                "intermediates in arbitrary order",
                "",
                localhostCertificate().signWith(deep),
                unrelated,
                intermediate,
                deep);
        add(
                "untrusted issuer",
                "localhost",
                UNKNOWN,
                List.of(localhostCertificate().signWith(root)),
                List.of(unrelated));
        IssuedCertificate sameName = new TestCertificateBuilder("root").ca().selfSign();
        add(
                "different CA with the same name",
                "localhost",
                UNKNOWN,
                List.of(localhostCertificate().signWith(root)),
                List.of(sameName));
        add(
                "two CAs with the same name",
                "localhost",
                "",
                List.of(localhostCertificate().signWith(root)),
                List.of(sameName, root));
        IssuedCertificate self = localhostCertificate().selfSign();
        add("trusted self-signed leaf", "localhost", "", List.of(self), List.of(self));
        IssuedCertificate expired = localhostCertificate().validDays(-9, -1).selfSign();
        add(
                "expired trusted self-signed leaf",
                "localhost",
                EXPIRED,
                List.of(expired),
                List.of(expired));
        IssuedCertificate plain = new TestCertificateBuilder("plain").signWith(root);
        server("issuer is not a CA", CANNOT_SIGN, localhostCertificate().signWith(plain), plain);
        IssuedCertificate crlOnly =
                new TestCertificateBuilder("mute")
                        .ca()
                        .keyUsage(TestCertificateBuilder.CRL_SIGN)
                        .signWith(root);
        server(
                "issuer has only cRLSign",
                CANNOT_SIGN,
                localhostCertificate().signWith(crlOnly),
                crlOnly);
        IssuedCertificate signer =
                new TestCertificateBuilder("signer")
                        .ca()
                        .keyUsage(TestCertificateBuilder.CERT_SIGN)
                        .signWith(root);
        server("issuer has keyCertSign", "", localhostCertificate().signWith(signer), signer);
        IssuedCertificate pathLengthZero = new TestCertificateBuilder("last").ca(0).signWith(root);
        IssuedCertificate beyond =
                new TestCertificateBuilder("beyond").ca().signWith(pathLengthZero);
        server(
                "path length at the limit",
                "",
                localhostCertificate().signWith(pathLengthZero),
                pathLengthZero);
        server(
                "path length exceeded",
                "too many intermediates",
                localhostCertificate().signWith(beyond),
                beyond,
                pathLengthZero);
        IssuedCertificate v1Root = new TestCertificateBuilder("first").version(1).selfSign();
        add(
                "version 1 root",
                "localhost",
                "",
                List.of(localhostCertificate().signWith(v1Root)),
                List.of(v1Root));
        IssuedCertificate v1Intermediate =
                new TestCertificateBuilder("one").version(1).signWith(root);
        server(
                "version 1 intermediate",
                "not authorized to sign other certificates",
                localhostCertificate().signWith(v1Intermediate),
                v1Intermediate);
        server(
                "negative serial number",
                "x509: negative serial number",
                localhostCertificate().serial(-5).signWith(root));
        byte[] asn1Null = {5, 0};
        server(
                "unknown extension",
                "",
                localhostCertificate().extension("1.2.3.4", false, asn1Null).signWith(root));
        server(
                "unknown critical extension",
                UNHANDLED,
                localhostCertificate().extension("1.2.3.4", true, asn1Null).signWith(root));
    }

    private void constraints() {
        constrained(
                "permitted",
                "",
                new TestCertificateBuilder("c").permitted(TestCertificateBuilder.dns("localhost")),
                localhostCertificate());
        constrained(
                "leading dot",
                "",
                new TestCertificateBuilder("c")
                        .permitted(
                                TestCertificateBuilder.dns(".example.com"),
                                TestCertificateBuilder.dns("localhost")),
                new TestCertificateBuilder("m").hosts("localhost", "a.example.com"));
        constrained(
                "not permitted",
                NOT_FOR_NAME,
                new TestCertificateBuilder("c")
                        .permitted(TestCertificateBuilder.dns("example.com")),
                localhostCertificate());
        constrained(
                "one of two not permitted",
                NOT_FOR_NAME,
                new TestCertificateBuilder("c").permitted(TestCertificateBuilder.dns("localhost")),
                new TestCertificateBuilder("m").hosts("localhost", "b.example"));
        constrained(
                "excluded",
                NOT_FOR_NAME,
                new TestCertificateBuilder("c").excluded(TestCertificateBuilder.dns("localhost")),
                localhostCertificate());
        constrained(
                "another excluded",
                "",
                new TestCertificateBuilder("c").excluded(TestCertificateBuilder.dns("calhost")),
                localhostCertificate());
        constrained(
                "wildcard covers an excluded name",
                NOT_FOR_NAME,
                new TestCertificateBuilder("c")
                        .excluded(TestCertificateBuilder.dns("a.example.com")),
                new TestCertificateBuilder("m").hosts("localhost", "*.example.com"));
        constrained(
                "address permitted",
                "",
                new TestCertificateBuilder("c").permitted(network("10.0.0.0", "255.0.0.0")),
                new TestCertificateBuilder("m").hosts("localhost", "10.1.2.3"));
        constrained(
                "address not permitted",
                NOT_FOR_NAME,
                new TestCertificateBuilder("c").permitted(network("10.0.0.0", "255.0.0.0")),
                new TestCertificateBuilder("m").hosts("localhost", "11.1.2.3"));
        constrained(
                "URI with an underscore permitted",
                "",
                new TestCertificateBuilder("c").permitted(Der.tagged(0x86, ".example".getBytes())),
                withUri("spiffe://trust_domain.example/etcd"));
        byte[] subject = Der.tagged(0xa4, Der.sequence());
        constrained(
                "directory name constraint",
                UNHANDLED,
                new TestCertificateBuilder("c").permitted(subject),
                localhostCertificate());
    }

    private void constrained(
            String name,
            String expectedError,
            TestCertificateBuilder ca,
            TestCertificateBuilder builder) {
        IssuedCertificate constrained = ca.ca().signWith(root);
        server("names: " + name, expectedError, builder.signWith(constrained), constrained);
        IssuedCertificate constrainedRoot = ca.selfSign();
        add(
                "name constraints on the root: " + name,
                "localhost",
                expectedError,
                List.of(builder.signWith(constrainedRoot)),
                List.of(constrainedRoot));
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
        client("", new TestCertificateBuilder("alice"));
        client(
                "",
                new TestCertificateBuilder("alice")
                        .extendedKeyUsage(TestCertificateBuilder.CLIENT_AUTH));
        client(
                "",
                new TestCertificateBuilder("alice")
                        .extendedKeyUsage(
                                TestCertificateBuilder.SERVER_AUTH,
                                TestCertificateBuilder.CLIENT_AUTH));
        client(
                "",
                new TestCertificateBuilder("alice")
                        .keyUsage(TestCertificateBuilder.KEY_ENCIPHERMENT));
        client(
                "",
                new TestCertificateBuilder("alice")
                        .keyUsage(TestCertificateBuilder.DIGITAL_SIGNATURE)
                        .hosts("elsewhere.example"));
        client(
                USAGE,
                new TestCertificateBuilder("alice")
                        .extendedKeyUsage(TestCertificateBuilder.SERVER_AUTH));
        client(EXPIRED, new TestCertificateBuilder("alice").validDays(-9, -1));
        client(INSECURE, new TestCertificateBuilder("alice").signature("SHA1withECDSA"));
        IssuedCertificate local =
                new TestCertificateBuilder("local")
                        .ca()
                        .permitted(TestCertificateBuilder.dns("example.com"))
                        .selfSign();
        add(
                "client without SANs under name constraints",
                "",
                "",
                List.of(new TestCertificateBuilder("alice").signWith(local)),
                List.of(local));
        add(
                "client with an untrusted issuer",
                "",
                UNKNOWN,
                List.of(new TestCertificateBuilder("alice").selfSign()),
                List.of(root));
    }

    private void client(String expectedError, TestCertificateBuilder builder) {
        add(
                "client " + all.size(),
                "",
                expectedError,
                List.of(builder.signWith(root)),
                List.of(root));
    }
}
