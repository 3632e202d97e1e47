package io.quorate.api.tls;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.quorate.api.tls.pem.Pem;

import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

import java.nio.file.Files;
import java.nio.file.Path;
import java.security.GeneralSecurityException;
import java.security.cert.X509Certificate;
import java.time.Duration;
import java.time.Instant;
import java.util.List;

final class CertificateAuthorityTest {
    private static final Instant NOW = Instant.parse("2027-01-01T00:00:00Z");
    private static final Duration YEAR = Duration.ofDays(365);
    private static final CertificateAuthority.Subject SERVER =
            new CertificateAuthority.Subject("member", List.of("a.example", "10.0.0.1", "fd00::1"));

    @TempDir private Path directory;
    private CertificateAuthority authority;

    @BeforeEach
    void create() throws Exception {
        authority = CertificateAuthority.create(NOW);
    }

    @Test
    void serverCertificateNamesItsHosts() throws Exception {
        issue(SERVER, NOW);
        assertEquals(
                List.of(
                        List.of(2, "a.example"),
                        List.of(7, "10.0.0.1"),
                        List.of(7, "fd00:0:0:0:0:0:0:1")),
                List.copyOf(certificate().getSubjectAlternativeNames()));
        assertEquals(List.of("1.3.6.1.5.5.7.3.1"), certificate().getExtendedKeyUsage());
        assertEquals(-1, certificate().getBasicConstraints());
    }

    @Test
    void clientCertificateCannotPoseAsAServer() throws Exception {
        issue(new CertificateAuthority.Subject("app", List.of()), NOW);
        assertEquals(List.of("1.3.6.1.5.5.7.3.2"), certificate().getExtendedKeyUsage());
    }

    @Test
    void renewalKeepsTheKey() throws Exception {
        assertTrue(issue(SERVER, NOW));
        String key = Files.readString(directory.resolve("key"));
        assertFalse(issue(SERVER, NOW.plusSeconds(60)));

        assertTrue(issue(SERVER, NOW.plus(YEAR.multipliedBy(2))));

        assertEquals(NOW.plus(YEAR.multipliedBy(5)), certificate().getNotAfter().toInstant());
        assertEquals(key, Files.readString(directory.resolve("key")));
        // A host whose clock is ahead issues a certificate that the others accept.
        certificate().checkValidity(java.util.Date.from(NOW));
    }

    @Test
    void certificateIsReplacedForOtherHostsAnotherCaOrADamagedFile() throws Exception {
        issue(SERVER, NOW);
        var moved = new CertificateAuthority.Subject("member", List.of("10.0.0.2"));
        assertTrue(issue(moved, NOW));
        authority = CertificateAuthority.create(NOW);
        assertTrue(issue(moved, NOW));
        Files.writeString(directory.resolve("key"), "");
        assertTrue(issue(moved, NOW));
        assertFalse(issue(moved, NOW));
    }

    @Test
    void certificateDoesNotOutlastItsCa() throws Exception {
        Instant late = NOW.plus(YEAR.multipliedBy(29));
        assertTrue(issue(SERVER, late));
        assertEquals(authority.notAfter(), certificate().getNotAfter().toInstant());
        assertFalse(issue(SERVER, late));
    }

    @Test
    void onlyTheKeyOfACaIsAccepted() throws Exception {
        issue(SERVER, NOW);
        Path ca = Files.writeString(directory.resolve("ca"), authority.certificatesPem());
        for (Path certificate : List.of(ca, directory.resolve("certificate"))) {
            assertThrows(
                    GeneralSecurityException.class,
                    () -> CertificateAuthority.read(certificate, directory.resolve("key")));
        }
    }

    private boolean issue(CertificateAuthority.Subject subject, Instant now) throws Exception {
        return authority.issue(
                subject,
                directory.resolve("certificate"),
                directory.resolve("key"),
                now.plus(YEAR.multipliedBy(2)),
                now.plus(YEAR.multipliedBy(3)));
    }

    private X509Certificate certificate() throws Exception {
        return Pem.certificates(directory.resolve("certificate")).getFirst();
    }
}
