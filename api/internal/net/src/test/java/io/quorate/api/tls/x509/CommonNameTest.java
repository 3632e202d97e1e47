package io.quorate.api.tls.x509;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;

import static java.nio.charset.StandardCharsets.ISO_8859_1;
import static java.nio.charset.StandardCharsets.UTF_16BE;

import io.quorate.api.tls.CryptoPluginExtension;
import io.quorate.api.tls.TestDer;
import io.quorate.api.tls.pem.Der;
import io.quorate.api.tls.pem.Pem;

import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;

import java.security.GeneralSecurityException;
import java.security.cert.CertificateException;
import java.util.List;
import java.util.Optional;

/** {@link CertificateCasesIT} checks that Go reads the same names from these subjects. */
@ExtendWith(CryptoPluginExtension.class)
final class CommonNameTest {
    static final int UTF8_STRING = 12;
    static final int NUMERIC_STRING = 18;
    static final int PRINTABLE_STRING = 19;
    static final int T61_STRING = 20;
    static final int IA5_STRING = 22;
    static final int UNIVERSAL_STRING = 28;
    static final int BMP_STRING = 30;

    private static final byte[] ALICE = commonName("alice");
    private static final byte[] BOB = commonName("bob");
    private static final byte[] COUNTRY = attribute("2.5.4.6", "US");
    private static final byte[] SERIAL_NUMBER = attribute("2.5.4.5", "1234567");

    /** A subject, and its common name; empty if it has none. */
    record Subject(String description, String commonName, TestCertificateBuilder certificate) {
        @Override
        public String toString() {
            return description;
        }
    }

    static List<Subject> subjects() {
        return List.of(
                subject("no common name", "", TestDer.set(COUNTRY)),
                subject("two RDNs", "alice", TestDer.set(BOB), TestDer.set(ALICE)),
                subject("first in its RDN", "alice", TestDer.set(ALICE, SERIAL_NUMBER)),
                subject("last in its RDN", "alice", TestDer.set(COUNTRY, ALICE)),
                subject("two in one RDN", "alice", TestDer.set(BOB, ALICE)),
                subject(
                        "multi-valued RDN after another name",
                        "alice",
                        TestDer.set(BOB),
                        TestDer.set(COUNTRY, ALICE)),
                subject("empty last name", "", TestDer.set(ALICE), TestDer.set(commonName(""))),
                subject(
                        "name in the value of another attribute",
                        "alice",
                        TestDer.set(ALICE),
                        TestDer.set(attribute("2.5.4.10", "a,CN=bob"))),
                utf8("#0c03626f62"),
                utf8(" alice "),
                utf8("alice\r"),
                utf8("a\\+b,c=\"d\""),
                utf8("alice\0bob"),
                utf8("Zo\u00eb \ud83d\udd11"),
                encoded("*.a&b", PRINTABLE_STRING, "*.a&b".getBytes(ISO_8859_1)),
                encoded("a@b", IA5_STRING, "a@b".getBytes(ISO_8859_1)),
                encoded("1 2", NUMERIC_STRING, "1 2".getBytes(ISO_8859_1)),
                encoded("Zo\u00eb", T61_STRING, "Zo\u00eb".getBytes(ISO_8859_1)),
                encoded("Zo\u0113", BMP_STRING, "Zo\u0113".getBytes(UTF_16BE)),
                encoded("alice", BMP_STRING, "alice\0".getBytes(UTF_16BE)));
    }

    @ParameterizedTest
    @MethodSource("subjects")
    void commonNameIsThatOfGo(Subject subject) throws GeneralSecurityException {
        assertEquals(
                Optional.of(subject.commonName()).filter(name -> !name.isEmpty()),
                CommonName.of(Pem.certificate(subject.certificate().selfSign().der())));
    }

    /** As in Go 1.26. Go 1.27 skips such a name, so that an earlier one would identify the user. */
    @Test
    void commonNameOfAnUnknownStringTypeIsMalformed() throws GeneralSecurityException {
        Subject subject = encoded("", UNIVERSAL_STRING, new byte[] {0, 0, 0, 'a'});
        var certificate = Pem.certificate(subject.certificate().selfSign().der());

        assertThrows(CertificateException.class, () -> CommonName.parse(certificate));
    }

    private static Subject utf8(String name) {
        return subject("UTF-8 " + name.length(), name, TestDer.set(commonName(name)));
    }

    static Subject encoded(String name, int tag, byte[] value) {
        return subject(
                "string type " + tag,
                name,
                TestDer.set(Der.sequence(TestDer.oid("2.5.4.3"), Der.tagged(tag, value))));
    }

    private static Subject subject(String description, String name, byte[]... relativeNames) {
        return new Subject(
                description, name, new TestCertificateBuilder(description).subject(relativeNames));
    }

    private static byte[] commonName(String name) {
        return attribute("2.5.4.3", name);
    }

    private static byte[] attribute(String oid, String value) {
        return Der.sequence(TestDer.oid(oid), TestDer.utf8String(value));
    }
}
