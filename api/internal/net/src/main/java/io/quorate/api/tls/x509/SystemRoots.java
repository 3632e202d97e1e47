package io.quorate.api.tls.x509;

import io.quorate.api.tls.pem.Pem;

import org.jspecify.annotations.Nullable;

import java.io.File;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.ByteBuffer;
import java.nio.file.Files;
import java.nio.file.InvalidPathException;
import java.nio.file.Path;
import java.security.GeneralSecurityException;
import java.security.KeyStore;
import java.security.cert.X509Certificate;
import java.util.ArrayList;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.locks.Lock;
import java.util.concurrent.locks.ReentrantLock;
import java.util.stream.Stream;

import javax.net.ssl.TrustManager;
import javax.net.ssl.TrustManagerFactory;
import javax.net.ssl.X509TrustManager;

/**
 * Finds the root certificates for connections without a CA file, as Go's {@code crypto/x509} does
 * on Linux: the first readable bundle file, plus all files in the certificate directories. {@code
 * SSL_CERT_FILE} replaces the list of bundles, and {@code SSL_CERT_DIR} (colon-separated) the list
 * of directories.
 *
 * <p>The JVM's trust store is used instead if {@code javax.net.ssl.trustStore} is set, or if
 * neither variable is set and the system has no certificates.
 */
final class SystemRoots {
    private static final List<String> BUNDLES =
            List.of(
                    "/etc/ssl/certs/ca-certificates.crt",
                    "/etc/pki/tls/certs/ca-bundle.crt",
                    "/etc/ssl/ca-bundle.pem",
                    "/etc/pki/tls/cacert.pem",
                    "/etc/pki/ca-trust/extracted/pem/tls-ca-bundle.pem",
                    "/etc/ssl/cert.pem");
    private static final List<String> DIRECTORIES = List.of("/etc/ssl/certs", "/etc/pki/tls/certs");

    /** Not a monitor, because each thread that waits for one pins a carrier on Java 21. */
    private static final Lock LOCK = new ReentrantLock();

    // Guarded by LOCK.
    private static @Nullable List<X509Certificate> cachedRoots;

    private SystemRoots() {}

    /** Returns the roots of this process, which are read on first use. Thread-safe. */
    static List<X509Certificate> get() throws GeneralSecurityException {
        LOCK.lock();
        try {
            if (cachedRoots == null) {
                cachedRoots =
                        System.getProperty("javax.net.ssl.trustStore") != null
                                ? jvmRoots()
                                : load(System.getenv(), BUNDLES, DIRECTORIES);
            }
            return cachedRoots;
        } finally {
            LOCK.unlock();
        }
    }

    /** Reads the roots. Unreadable files and invalid certificates are skipped, as in Go. */
    static List<X509Certificate> load(
            Map<String, String> environment, List<String> bundles, List<String> directories)
            throws GeneralSecurityException {
        String certFileVariable = environment.getOrDefault("SSL_CERT_FILE", "");
        String certDirVariable = environment.getOrDefault("SSL_CERT_DIR", "");
        // Directories usually repeat the certificates of the bundle, so duplicates are removed
        // before parsing.
        Set<ByteBuffer> encodedRoots = new LinkedHashSet<>();
        for (String bundle : certFileVariable.isEmpty() ? bundles : List.of(certFileVariable)) {
            Optional<List<ByteBuffer>> certificates = readCertificates(bundle);
            certificates.ifPresent(encodedRoots::addAll);
            if (certificates.isPresent()) break;
        }
        for (String directory :
                certDirVariable.isEmpty()
                        ? directories
                        : List.of(certDirVariable.split(File.pathSeparator))) {
            for (String entry : listFiles(directory)) {
                readCertificates(entry).ifPresent(encodedRoots::addAll);
            }
        }
        List<X509Certificate> roots = new ArrayList<>();
        for (ByteBuffer der : encodedRoots) {
            try {
                roots.add(Pem.certificate(der.array()));
            } catch (GeneralSecurityException e) {
                // The other certificates are still usable.
            }
        }
        return roots.isEmpty() && certFileVariable.isEmpty() && certDirVariable.isEmpty()
                ? jvmRoots()
                : List.copyOf(roots);
    }

    private static Optional<List<ByteBuffer>> readCertificates(String file) {
        try {
            List<byte[]> certificates = Pem.encodedCertificates(Pem.read(Path.of(file)));
            return Optional.of(certificates.stream().map(ByteBuffer::wrap).toList());
        } catch (IOException | InvalidPathException e) {
            return Optional.empty();
        }
    }

    private static List<String> listFiles(String directory) {
        // An empty path would be the working directory.
        if (directory.isEmpty()) return List.of();
        try (Stream<Path> entries = Files.list(Path.of(directory))) {
            return entries.filter(Files::isRegularFile).map(Path::toString).sorted().toList();
        } catch (IOException | UncheckedIOException | InvalidPathException e) {
            return List.of();
        }
    }

    private static List<X509Certificate> jvmRoots() throws GeneralSecurityException {
        TrustManagerFactory factory = TrustManagerFactory.getInstance("PKIX");
        factory.init((KeyStore) null);
        for (TrustManager manager : factory.getTrustManagers()) {
            if (manager instanceof X509TrustManager x509) return List.of(x509.getAcceptedIssuers());
        }
        return List.of();
    }
}
