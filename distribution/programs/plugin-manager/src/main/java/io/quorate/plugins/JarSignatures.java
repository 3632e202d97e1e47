package io.quorate.plugins;

import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.CodeSigner;
import java.security.cert.X509Certificate;
import java.util.List;
import java.util.Set;
import java.util.TreeSet;
import java.util.jar.JarEntry;
import java.util.jar.JarFile;
import java.util.stream.Stream;
import java.util.zip.ZipException;

/** Signatures in jars, as {@code jarsigner} makes them. */
final class JarSignatures {
    private static final String SIGNATURE_FILES =
            "META-INF/(MANIFEST\\.MF|SIG-[^/]*|[^/]*\\.(SF|RSA|DSA|EC))";

    private JarSignatures() {}

    /**
     * Reads every entry of every jar, which checks its signature if it has one.
     *
     * @return the names of those who signed
     * @throws IOException for an entry that differs from what was signed, and for one without a
     *     signature in a jar that is signed
     */
    static Set<String> verify(Path directory) throws IOException {
        Set<String> signers = new TreeSet<>();
        try (Stream<Path> files = Files.list(directory)) {
            List<Path> jars = files.filter(file -> file.toString().endsWith(".jar")).toList();
            for (Path jar : jars) signers.addAll(verifyJar(jar));
        }
        return signers;
    }

    private static Set<String> verifyJar(Path path) throws IOException {
        Set<String> signers = new TreeSet<>();
        String unsignedEntry = "";
        try (JarFile jar = new JarFile(path.toFile())) {
            for (JarEntry entry : jar.stream().toList()) {
                if (entry.isDirectory() || entry.getName().matches(SIGNATURE_FILES)) continue;
                try (InputStream in = jar.getInputStream(entry)) {
                    in.transferTo(OutputStream.nullOutputStream());
                }
                CodeSigner[] entrySigners = entry.getCodeSigners();
                if (entrySigners == null) unsignedEntry = entry.getName();
                else for (CodeSigner signer : entrySigners) signers.add(name(signer));
            }
        } catch (ZipException e) {
            throw new IOException(path.getFileName() + " is no jar: " + e.getMessage(), e);
        } catch (SecurityException e) {
            throw new IOException(
                    path.getFileName() + " is not what was signed: " + e.getMessage(), e);
        }
        if (signers.isEmpty() || unsignedEntry.isEmpty()) return signers;
        throw new IOException(
                path.getFileName() + " is signed, but not its entry " + unsignedEntry);
    }

    private static String name(CodeSigner signer) {
        X509Certificate certificate =
                (X509Certificate) signer.getSignerCertPath().getCertificates().getFirst();
        return certificate.getSubjectX500Principal().getName();
    }
}
