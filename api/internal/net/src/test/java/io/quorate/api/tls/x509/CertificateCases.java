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
    private static final String UNKNOWN_AUTHORITY = "x509: certificate signed by unknown authority";
    private static final String INCOMPATIBLE_USAGE =
            "x509: certificate specifies an incompatible key usage";
    private static final String EXPIRED = "x509: certificate has expired or is not yet valid: ";
    private static final String INSECURE_ALGORITHM =
            "x509: cannot verify signature: insecure algorithm ";
    private static final String CANNOT_SIGN =
            "x509: invalid signature: parent certificate cannot sign this kind of certificate";
    private static final String NAME_NOT_AUTHORIZED =
            "x509: a root or intermediate certificate is not authorized to sign for this name: ";
    private static final String UNHANDLED_EXTENSION = "x509: unhandled critical extension";

    private static final KeyPair RSA_KEY_PAIR = TestCertificateBuilder.keys("RSA", 2048);
    private static final KeyPair SMALL_RSA_KEY_PAIR = TestCertificateBuilder.keys("RSA", 512);

    private final List<Case> testCases = new ArrayList<>();
    private final IssuedCertificate root = new TestCertificateBuilder("root").ca().selfSign();
    private final IssuedCertificate rsaRoot =
            new TestCertificateBuilder("rsa root").keys(RSA_KEY_PAIR).ca().selfSign();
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
        cases.addKeyUsageCases();
        cases.addSignatureCases();
        cases.addHostCases();
        cases.addValidityCases();
        cases.addChainCases();
        cases.addNameConstraintCases();
        cases.addClientCases();
        cases.addCommonNameCases();
        return cases.testCases;
    }

    private void addServerCase(String name, String expectedError, IssuedCertificate... presented) {
        addCase(name, "localhost", expectedError, List.of(presented), List.of(root));
    }

    private void addCase(
            String name,
            String host,
            String expectedError,
            List<IssuedCertificate> presented,
            List<IssuedCertificate> trusted) {
        testCases.add(new Case(name, host, expectedError, presented, trusted));
    }

    private static TestCertificateBuilder localhostCertificate() {
        return new TestCertificateBuilder("member").hosts("localhost");
    }

    private void addKeyUsageCases() {
        int kubernetesKeyUsage =
                TestCertificateBuilder.KEY_ENCIPHERMENT | TestCertificateBuilder.DATA_ENCIPHERMENT;
        addServerCase("no key usage", "", localhostCertificate().signWith(root));
        addServerCase(
                "key usage from the Kubernetes documentation",
                "",
                localhostCertificate().keyUsage(kubernetesKeyUsage).signWith(root));
        addCase(
                "key usage from the Kubernetes documentation, RSA",
                "localhost",
                "",
                List.of(
                        localhostCertificate()
                                .keys(RSA_KEY_PAIR)
                                .keyUsage(kubernetesKeyUsage)
                                .signWith(rsaRoot)),
                List.of(rsaRoot));
        addServerCase(
                "key usage cRLSign only",
                "",
                localhostCertificate().keyUsage(TestCertificateBuilder.CRL_SIGN).signWith(root));
        addServerCase(
                "extended key usage serverAuth",
                "",
                localhostCertificate()
                        .extendedKeyUsage(TestCertificateBuilder.SERVER_AUTH)
                        .signWith(root));
        addServerCase(
                "any extended key usage",
                "",
                localhostCertificate().extendedKeyUsage("2.5.29.37.0").signWith(root));
        addServerCase(
                "extended key usage clientAuth",
                INCOMPATIBLE_USAGE,
                localhostCertificate()
                        .extendedKeyUsage(TestCertificateBuilder.CLIENT_AUTH)
                        .signWith(root));
        addServerCase(
                "extended key usage codeSigning",
                INCOMPATIBLE_USAGE,
                localhostCertificate().extendedKeyUsage("1.3.6.1.5.5.7.3.3").signWith(root));
        IssuedCertificate clientOnlyCa =
                new TestCertificateBuilder("client-only CA")
                        .ca()
                        .extendedKeyUsage(TestCertificateBuilder.CLIENT_AUTH)
                        .signWith(root);
        addServerCase(
                "serverAuth not permitted by the intermediate",
                INCOMPATIBLE_USAGE,
                localhostCertificate().signWith(clientOnlyCa),
                clientOnlyCa);
        addServerCase(
                "leaf claims serverAuth that the intermediate does not permit",
                INCOMPATIBLE_USAGE,
                localhostCertificate()
                        .extendedKeyUsage(TestCertificateBuilder.SERVER_AUTH)
                        .signWith(clientOnlyCa),
                clientOnlyCa);
        IssuedCertificate clientOnlyRoot =
                new TestCertificateBuilder("narrow")
                        .ca()
                        .extendedKeyUsage(TestCertificateBuilder.CLIENT_AUTH)
                        .selfSign();
        addCase(
                "serverAuth not permitted by the root",
                "localhost",
                INCOMPATIBLE_USAGE,
                List.of(localhostCertificate().signWith(clientOnlyRoot)),
                List.of(clientOnlyRoot));
    }

    private void addSignatureCases() {
        addServerCase(
                "SHA-1 with ECDSA",
                INSECURE_ALGORITHM + "ECDSA-SHA1",
                localhostCertificate().signatureAlgorithm("SHA1withECDSA").signWith(root));
        addRsaCase(
                "SHA-1 with RSA",
                INSECURE_ALGORITHM + "SHA1-RSA",
                localhostCertificate().signatureAlgorithm("SHA1withRSA"));
        addRsaCase(
                "MD5",
                INSECURE_ALGORITHM + "MD5-RSA",
                localhostCertificate().signatureAlgorithm("MD5withRSA"));
        addRsaCase(
                "SHA-224",
                "algorithm unimplemented",
                localhostCertificate().signatureAlgorithm("SHA224withRSA"));
        addRsaCase("PSS", "", localhostCertificate().pss(32));
        addRsaCase(
                "PSS with a short salt", "algorithm unimplemented", localhostCertificate().pss(20));
        IssuedCertificate sha1Intermediate =
                new TestCertificateBuilder("weak")
                        .ca()
                        .signatureAlgorithm("SHA1withECDSA")
                        .signWith(root);
        addServerCase(
                "SHA-1 intermediate",
                UNKNOWN_AUTHORITY,
                localhostCertificate().signWith(sha1Intermediate),
                sha1Intermediate);
        IssuedCertificate sha1Root =
                new TestCertificateBuilder("old")
                        .ca()
                        .signatureAlgorithm("SHA1withECDSA")
                        .selfSign();
        addCase(
                "SHA-1 root",
                "localhost",
                "",
                List.of(localhostCertificate().signWith(sha1Root)),
                List.of(sha1Root));
        IssuedCertificate ed25519Root =
                new TestCertificateBuilder("ed")
                        .keys(TestCertificateBuilder.keys("Ed25519", 0))
                        .ca()
                        .selfSign();
        addCase(
                "Ed25519",
                "localhost",
                "",
                List.of(localhostCertificate().signWith(ed25519Root)),
                List.of(ed25519Root));
        IssuedCertificate smallKeyRoot =
                new TestCertificateBuilder("small").keys(SMALL_RSA_KEY_PAIR).ca().selfSign();
        addCase(
                "512-bit issuer key",
                "localhost",
                "512-bit keys are insecure",
                List.of(localhostCertificate().signWith(smallKeyRoot)),
                List.of(smallKeyRoot));
        IssuedCertificate oversizedKeyCertificate =
                new TestCertificateBuilder("huge").keys(oversizedKeyPair()).signWith(root);
        addServerCase(
                "unrelated certificate with more than 8192 bits",
                "RSA key larger than 8192 bits",
                localhostCertificate().signWith(root),
                oversizedKeyCertificate);
    }

    private void addRsaCase(String name, String expectedError, TestCertificateBuilder builder) {
        addCase(
                name,
                "localhost",
                expectedError,
                List.of(builder.signWith(rsaRoot)),
                List.of(rsaRoot));
    }

    /** Returns an oversized public key, which is never used for signing. */
    private static KeyPair oversizedKeyPair() {
        try {
            BigInteger modulus = BigInteger.ONE.shiftLeft(8200).add(BigInteger.ONE);
            var key = new RSAPublicKeySpec(modulus, BigInteger.valueOf(65537));
            return new KeyPair(
                    KeyFactory.getInstance("RSA").generatePublic(key), RSA_KEY_PAIR.getPrivate());
        } catch (GeneralSecurityException e) {
            throw new AssertionError(e);
        }
    }

    private void addHostCases() {
        String legacyCommonNameError =
                "x509: certificate relies on legacy Common Name field, use SANs instead";
        addHostCase("localhost", legacyCommonNameError, new TestCertificateBuilder("localhost"));
        addHostCase(
                "localhost",
                "is not valid for any names, but wanted to match localhost",
                new TestCertificateBuilder("a"));
        addHostCase(
                "localhost",
                "x509: certificate is valid for a.example, b, not localhost",
                new TestCertificateBuilder("localhost").hosts("a.example", "b"));
        addHostCase(
                "127.0.0.1", "", new TestCertificateBuilder("a").hosts("127.0.0.1", "localhost"));
        addHostCase(
                "127.0.0.1",
                "because it doesn't contain any IP SANs",
                new TestCertificateBuilder("127.0.0.1").hosts("localhost"));
        addHostCase(
                "127.0.0.1",
                "x509: certificate is valid for 10.0.0.1, not 127.0.0.1",
                new TestCertificateBuilder("a").hosts("10.0.0.1"));
        addHostCase(
                "127.0.0.1",
                "because it doesn't contain any IP SANs",
                new TestCertificateBuilder("a")
                        .extension(
                                "2.5.29.17",
                                false,
                                Der.sequence(TestCertificateBuilder.dnsName("127.0.0.1"))));
        addHostCase("::1", "", new TestCertificateBuilder("a").hosts("::1"));
        addHostCase("a.example.com", "", new TestCertificateBuilder("a").hosts("*.example.com"));
        addHostCase("A.example.com", "", new TestCertificateBuilder("a").hosts("a.EXAMPLE.com"));
        addHostCase(
                "example.com",
                "not example.com",
                new TestCertificateBuilder("a").hosts("*.example.com"));
        addHostCase(
                "a.b.example.com",
                "not a.b.example.com",
                new TestCertificateBuilder("a").hosts("*.example.com"));
        addHostCase(
                "ab.example.com",
                "not ab.example.com",
                new TestCertificateBuilder("a").hosts("a*.example.com"));
        addHostCase(
                "a_b.example.com", "", new TestCertificateBuilder("a").hosts("a_b.example.com"));
        addHostCase("a.example.com.", "", new TestCertificateBuilder("a").hosts("a.example.com"));
        addHostCase("localhost", "", localhostCertificateWithUri("no-scheme"));
    }

    /** Returns a certificate for localhost that also has a URI as an alternative name. */
    private static TestCertificateBuilder localhostCertificateWithUri(String uri) {
        byte[] names =
                Der.sequence(
                        TestCertificateBuilder.dnsName("localhost"),
                        Der.tagged(0x86, uri.getBytes()));
        return new TestCertificateBuilder("a").extension("2.5.29.17", false, names);
    }

    private void addHostCase(String host, String expectedError, TestCertificateBuilder builder) {
        addCase(
                "host " + host + ", " + testCases.size(),
                host,
                expectedError,
                List.of(builder.signWith(root)),
                List.of(root));
    }

    private void addValidityCases() {
        addServerCase("expired", EXPIRED, localhostCertificate().validDays(-9, -1).signWith(root));
        addServerCase(
                "not yet valid", EXPIRED, localhostCertificate().validDays(1, 9).signWith(root));
        IssuedCertificate expiredRoot =
                new TestCertificateBuilder("expired root").ca().validDays(-9, -1).selfSign();
        addCase(
                "expired root",
                "localhost",
                EXPIRED,
                List.of(localhostCertificate().signWith(expiredRoot)),
                List.of(expiredRoot));
        IssuedCertificate expiredIntermediate =
                new TestCertificateBuilder("above").ca().validDays(-9, -1).signWith(root);
        addServerCase(
                "expired intermediate",
                EXPIRED,
                localhostCertificate().signWith(expiredIntermediate),
                expiredIntermediate);
    }

    private void addChainCases() {
        IssuedCertificate leaf = localhostCertificate().signWith(intermediate);
        addServerCase("one intermediate", "", leaf, intermediate);
        addServerCase("missing intermediate", UNKNOWN_AUTHORITY, leaf);
        addCase("trusted intermediate", "localhost", "", List.of(leaf), List.of(intermediate));
        IssuedCertificate secondIntermediate =
                new TestCertificateBuilder("deep").ca().signWith(intermediate);
        IssuedCertificate unrelatedCertificate = new TestCertificateBuilder("unrelated").selfSign();
        addServerCase(
                "intermediates in arbitrary order",
                "",
                localhostCertificate().signWith(secondIntermediate),
                unrelatedCertificate,
                intermediate,
                secondIntermediate);
        addCase(
                "untrusted issuer",
                "localhost",
                UNKNOWN_AUTHORITY,
                List.of(localhostCertificate().signWith(root)),
                List.of(unrelatedCertificate));
        IssuedCertificate sameNameRoot = new TestCertificateBuilder("root").ca().selfSign();
        addCase(
                "different CA with the same name",
                "localhost",
                UNKNOWN_AUTHORITY,
                List.of(localhostCertificate().signWith(root)),
                List.of(sameNameRoot));
        addCase(
                "two CAs with the same name",
                "localhost",
                "",
                List.of(localhostCertificate().signWith(root)),
                List.of(sameNameRoot, root));
        IssuedCertificate selfSignedLeaf = localhostCertificate().selfSign();
        addCase(
                "trusted self-signed leaf",
                "localhost",
                "",
                List.of(selfSignedLeaf),
                List.of(selfSignedLeaf));
        IssuedCertificate expiredLeaf = localhostCertificate().validDays(-9, -1).selfSign();
        addCase(
                "expired trusted self-signed leaf",
                "localhost",
                EXPIRED,
                List.of(expiredLeaf),
                List.of(expiredLeaf));
        IssuedCertificate nonCaIssuer = new TestCertificateBuilder("plain").signWith(root);
        addServerCase(
                "issuer is not a CA",
                CANNOT_SIGN,
                localhostCertificate().signWith(nonCaIssuer),
                nonCaIssuer);
        IssuedCertificate crlSignOnlyCa =
                new TestCertificateBuilder("crl-sign-only")
                        .ca()
                        .keyUsage(TestCertificateBuilder.CRL_SIGN)
                        .signWith(root);
        addServerCase(
                "issuer has only cRLSign",
                CANNOT_SIGN,
                localhostCertificate().signWith(crlSignOnlyCa),
                crlSignOnlyCa);
        IssuedCertificate certSignCa =
                new TestCertificateBuilder("signer")
                        .ca()
                        .keyUsage(TestCertificateBuilder.CERT_SIGN)
                        .signWith(root);
        addServerCase(
                "issuer has keyCertSign",
                "",
                localhostCertificate().signWith(certSignCa),
                certSignCa);
        IssuedCertificate zeroPathLengthCa =
                new TestCertificateBuilder("last").ca(0).signWith(root);
        IssuedCertificate excessIntermediate =
                new TestCertificateBuilder("beyond").ca().signWith(zeroPathLengthCa);
        addServerCase(
                "path length at the limit",
                "",
                localhostCertificate().signWith(zeroPathLengthCa),
                zeroPathLengthCa);
        addServerCase(
                "path length exceeded",
                "too many intermediates",
                localhostCertificate().signWith(excessIntermediate),
                excessIntermediate,
                zeroPathLengthCa);
        IssuedCertificate v1Root = new TestCertificateBuilder("first").version(1).selfSign();
        addCase(
                "version 1 root",
                "localhost",
                "",
                List.of(localhostCertificate().signWith(v1Root)),
                List.of(v1Root));
        IssuedCertificate v1Intermediate =
                new TestCertificateBuilder("one").version(1).signWith(root);
        addServerCase(
                "version 1 intermediate",
                "not authorized to sign other certificates",
                localhostCertificate().signWith(v1Intermediate),
                v1Intermediate);
        addServerCase(
                "negative serial number",
                "x509: negative serial number",
                localhostCertificate().serial(-5).signWith(root));
        byte[] asn1Null = {5, 0};
        addServerCase(
                "unknown extension",
                "",
                localhostCertificate().extension("1.2.3.4", false, asn1Null).signWith(root));
        addServerCase(
                "unknown critical extension",
                UNHANDLED_EXTENSION,
                localhostCertificate().extension("1.2.3.4", true, asn1Null).signWith(root));
    }

    private void addNameConstraintCases() {
        addConstrainedCases(
                "permitted",
                "",
                new TestCertificateBuilder("c")
                        .permittedSubtrees(TestCertificateBuilder.dnsName("localhost")),
                localhostCertificate());
        addConstrainedCases(
                "leading dot",
                "",
                new TestCertificateBuilder("c")
                        .permittedSubtrees(
                                TestCertificateBuilder.dnsName(".example.com"),
                                TestCertificateBuilder.dnsName("localhost")),
                new TestCertificateBuilder("m").hosts("localhost", "a.example.com"));
        addConstrainedCases(
                "not permitted",
                NAME_NOT_AUTHORIZED,
                new TestCertificateBuilder("c")
                        .permittedSubtrees(TestCertificateBuilder.dnsName("example.com")),
                localhostCertificate());
        addConstrainedCases(
                "one of two not permitted",
                NAME_NOT_AUTHORIZED,
                new TestCertificateBuilder("c")
                        .permittedSubtrees(TestCertificateBuilder.dnsName("localhost")),
                new TestCertificateBuilder("m").hosts("localhost", "b.example"));
        addConstrainedCases(
                "excluded",
                NAME_NOT_AUTHORIZED,
                new TestCertificateBuilder("c")
                        .excludedSubtrees(TestCertificateBuilder.dnsName("localhost")),
                localhostCertificate());
        addConstrainedCases(
                "another excluded",
                "",
                new TestCertificateBuilder("c")
                        .excludedSubtrees(TestCertificateBuilder.dnsName("calhost")),
                localhostCertificate());
        addConstrainedCases(
                "wildcard covers an excluded name",
                NAME_NOT_AUTHORIZED,
                new TestCertificateBuilder("c")
                        .excludedSubtrees(TestCertificateBuilder.dnsName("a.example.com")),
                new TestCertificateBuilder("m").hosts("localhost", "*.example.com"));
        addConstrainedCases(
                "address permitted",
                "",
                new TestCertificateBuilder("c")
                        .permittedSubtrees(ipRangeConstraint("10.0.0.0", "255.0.0.0")),
                new TestCertificateBuilder("m").hosts("localhost", "10.1.2.3"));
        addConstrainedCases(
                "address not permitted",
                NAME_NOT_AUTHORIZED,
                new TestCertificateBuilder("c")
                        .permittedSubtrees(ipRangeConstraint("10.0.0.0", "255.0.0.0")),
                new TestCertificateBuilder("m").hosts("localhost", "11.1.2.3"));
        addConstrainedCases(
                "URI with an underscore permitted",
                "",
                new TestCertificateBuilder("c")
                        .permittedSubtrees(Der.tagged(0x86, ".example".getBytes())),
                localhostCertificateWithUri("spiffe://trust_domain.example/etcd"));
        byte[] directoryName = Der.tagged(0xa4, Der.sequence());
        addConstrainedCases(
                "directory name constraint",
                UNHANDLED_EXTENSION,
                new TestCertificateBuilder("c").permittedSubtrees(directoryName),
                localhostCertificate());
    }

    private void addConstrainedCases(
            String name,
            String expectedError,
            TestCertificateBuilder caBuilder,
            TestCertificateBuilder leafBuilder) {
        IssuedCertificate constrainedCa = caBuilder.ca().signWith(root);
        addServerCase(
                "names: " + name,
                expectedError,
                leafBuilder.signWith(constrainedCa),
                constrainedCa);
        IssuedCertificate constrainedRoot = caBuilder.selfSign();
        addCase(
                "name constraints on the root: " + name,
                "localhost",
                expectedError,
                List.of(leafBuilder.signWith(constrainedRoot)),
                List.of(constrainedRoot));
    }

    private static byte[] ipRangeConstraint(String address, String mask) {
        try {
            return Der.tagged(
                    0x87,
                    InetAddress.getByName(address).getAddress(),
                    InetAddress.getByName(mask).getAddress());
        } catch (UnknownHostException e) {
            throw new AssertionError(e);
        }
    }

    private void addClientCases() {
        addClientCase("", new TestCertificateBuilder("alice"));
        addClientCase(
                "",
                new TestCertificateBuilder("alice")
                        .extendedKeyUsage(TestCertificateBuilder.CLIENT_AUTH));
        addClientCase(
                "",
                new TestCertificateBuilder("alice")
                        .extendedKeyUsage(
                                TestCertificateBuilder.SERVER_AUTH,
                                TestCertificateBuilder.CLIENT_AUTH));
        addClientCase(
                "",
                new TestCertificateBuilder("alice")
                        .keyUsage(TestCertificateBuilder.KEY_ENCIPHERMENT));
        addClientCase(
                "",
                new TestCertificateBuilder("alice")
                        .keyUsage(TestCertificateBuilder.DIGITAL_SIGNATURE)
                        .hosts("elsewhere.example"));
        addClientCase(
                INCOMPATIBLE_USAGE,
                new TestCertificateBuilder("alice")
                        .extendedKeyUsage(TestCertificateBuilder.SERVER_AUTH));
        addClientCase(EXPIRED, new TestCertificateBuilder("alice").validDays(-9, -1));
        addClientCase(
                INSECURE_ALGORITHM,
                new TestCertificateBuilder("alice").signatureAlgorithm("SHA1withECDSA"));
        IssuedCertificate constrainedRoot =
                new TestCertificateBuilder("local")
                        .ca()
                        .permittedSubtrees(TestCertificateBuilder.dnsName("example.com"))
                        .selfSign();
        addCase(
                "client without SANs under name constraints",
                "",
                "",
                List.of(new TestCertificateBuilder("alice").signWith(constrainedRoot)),
                List.of(constrainedRoot));
        addCase(
                "client with an untrusted issuer",
                "",
                UNKNOWN_AUTHORITY,
                List.of(new TestCertificateBuilder("alice").selfSign()),
                List.of(root));
    }

    private void addCommonNameCases() {
        CommonNameTest.subjects().forEach(subject -> addClientCase("", subject.certificate()));
        addInvalidCommonName(CommonNameTest.UTF8_STRING, 'a', 0xeb);
        addInvalidCommonName(CommonNameTest.PRINTABLE_STRING, 'a', '_');
        addInvalidCommonName(CommonNameTest.IA5_STRING, 'a', 0xeb);
        addInvalidCommonName(CommonNameTest.NUMERIC_STRING, '1', 'a');
        addInvalidCommonName(CommonNameTest.BMP_STRING, 0, 'a', 0xfd, 0xd0);
    }

    private void addInvalidCommonName(int tag, int... bytes) {
        byte[] value = new byte[bytes.length];
        for (int i = 0; i < bytes.length; i++) value[i] = (byte) bytes[i];
        addClientCase(
                "x509: invalid RDNSequence: invalid attribute value",
                CommonNameTest.encoded("", tag, value).certificate());
    }

    private void addClientCase(String expectedError, TestCertificateBuilder builder) {
        addCase(
                "client " + testCases.size(),
                "",
                expectedError,
                List.of(builder.signWith(root)),
                List.of(root));
    }
}
