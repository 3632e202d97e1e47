package io.quorate.plugins;

import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.CodeSigner;
import java.security.cert.X509Certificate;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeSet;
import java.util.jar.JarEntry;
import java.util.jar.JarFile;
import java.util.stream.Stream;
import java.util.zip.ZipException;

/** Verifies jar signatures as created by {@code jarsigner}. */
final class JarSignatures {
    private static final String SIGNATURE_FILE_PATTERN =
            "META-INF/(MANIFEST\\.MF|SIG-[^/]*|[^/]*\\.(SF|RSA|DSA|EC))";

    private JarSignatures() {}

    /**
     * Reads every entry of every jar in a directory, which verifies the signed ones.
     *
     * @return the subject names of the signers, each followed by its jars unless it has signed all
     * @throws IOException if an entry does not match its signature, or if a signed jar has an
     *     unsigned entry
     */
    static Set<String> verify(Path directory) throws IOException {
        List<Path> jars;
        try (Stream<Path> files = Files.list(directory)) {
            jars = files.filter(file -> file.toString().endsWith(".jar")).sorted().toList();
        }
        Map<String, List<String>> jarsBySigner = new HashMap<>();
        for (Path jar : jars) {
            for (String signer : verifyJar(jar)) {
                jarsBySigner
                        .computeIfAbsent(signer, _ -> new ArrayList<>())
                        .add(jar.getFileName().toString());
            }
        }
        Set<String> signers = new TreeSet<>();
        jarsBySigner.forEach((signer, signed) ->
                signers.add(
                        signed.size() == jars.size()
                                ? signer
                                : "%s (only %s)".formatted(signer, String.join(", ", signed))));
        return signers;
    }

    private static Set<String> verifyJar(Path path) throws IOException {
        Set<String> signers = new TreeSet<>();
        String unsignedEntry = "";
        try (JarFile jar = new JarFile(path.toFile())) {
            for (JarEntry entry : jar.stream().toList()) {
                if (entry.isDirectory() || entry.getName().matches(SIGNATURE_FILE_PATTERN)) {
                    continue;
                }
                try (InputStream in = jar.getInputStream(entry)) {
                    in.transferTo(OutputStream.nullOutputStream());
                }
                CodeSigner[] entrySigners = entry.getCodeSigners();
                if (entrySigners == null) unsignedEntry = entry.getName();
                else for (CodeSigner signer : entrySigners) signers.add(subjectName(signer));
            }
        } catch (ZipException e) {
            throw new IOException(
                    path.getFileName()
                            + " is not a valid jar: "
                            + e.getMessage()
                            + "; replace it with a complete copy",
                    e);
        } catch (SecurityException e) {
            throw new IOException(
                    path.getFileName()
                            + " failed signature verification: "
                            + e.getMessage()
                            + "; obtain an unmodified copy or, if you have shaded it, omit the signature files of its libraries (META-INF/*.SF, *.DSA, *.EC, *.RSA)",
                    e);
        }
        if (signers.isEmpty() || unsignedEntry.isEmpty()) return signers;
        throw new IOException(
                path.getFileName() + " is signed but contains the unsigned entry " + unsignedEntry);
    }

    private static String subjectName(CodeSigner signer) {
        X509Certificate certificate =
                (X509Certificate) signer.getSignerCertPath().getCertificates().getFirst();
        return certificate.getSubjectX500Principal().getName();
    }
}
