package io.quorate.api.tls.x509;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;

import io.quorate.api.tls.pem.Pem;

import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;

final class SystemRootsTest {
    @TempDir Path directory;

    @BeforeEach
    void writeCertificates() throws Exception {
        for (String name : List.of("first", "second", "file", "certs/a", "one/b", "two/c")) {
            Path file = directory.resolve(name);
            Files.createDirectories(file.getParent());
            Files.writeString(
                    file, new TestCertificateBuilder(name).ca().selfSign().certificatePem());
        }
        Files.createSymbolicLink(directory.resolve("certs/link"), directory.resolve("first"));
        Files.createSymbolicLink(directory.resolve("certs/dangling"), directory.resolve("missing"));
        Files.writeString(
                directory.resolve("certs/invalid"), Pem.block("CERTIFICATE", new byte[3]));
    }

    @Test
    void firstExistingBundleAndAllDirectoriesAreRead() throws Exception {
        assertEquals(List.of("first", "certs/a"), loadRootCommonNames(Map.of()));
    }

    @Test
    void certFileReplacesOnlyTheBundles() throws Exception {
        assertEquals(
                List.of("file", "certs/a", "first"),
                loadRootCommonNames(Map.of("SSL_CERT_FILE", path("file"))));
    }

    @Test
    void certDirReplacesOnlyTheDirectories() throws Exception {
        assertEquals(
                List.of("first", "one/b", "two/c"),
                loadRootCommonNames(
                        Map.of(
                                "SSL_CERT_DIR",
                                path("one") + "::" + path("missing") + ":" + path("two"))));
    }

    @Test
    void environmentVariablesWithMissingPathsYieldNoRoots() throws Exception {
        assertEquals(
                List.of(),
                loadRootCommonNames(
                        Map.of("SSL_CERT_FILE", path("missing"), "SSL_CERT_DIR", path("missing"))));
    }

    @Test
    void systemWithoutCertificatesFallsBackToTheJvm() throws Exception {
        assertFalse(SystemRoots.load(Map.of(), List.of(path("missing")), List.of()).isEmpty());
    }

    private String path(String name) {
        return directory.resolve(name).toString();
    }

    private List<String> loadRootCommonNames(Map<String, String> environment) throws Exception {
        List<String> bundles = List.of(path("missing"), path("first"), path("second"));
        return SystemRoots.load(environment, bundles, List.of(path("certs"))).stream()
                .map(certificate -> CommonName.of(certificate).orElseThrow())
                .toList();
    }
}
