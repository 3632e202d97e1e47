package io.quorate.plugins;

import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.jar.JarEntry;
import java.util.jar.JarFile;
import java.util.stream.Stream;
import java.util.zip.ZipException;

/**
 * Detects signed jars that were modified. This does not authenticate a jar: any key is accepted.
 */
final class JarSignatures {
    private static final String SIGNATURE_FILE_PATTERN =
            "META-INF/(MANIFEST\\.MF|SIG-[^/]*|[^/]*\\.(SF|RSA|DSA|EC))";

    private JarSignatures() {}

    /**
     * Reads every entry of every jar in a directory, which verifies the signed ones.
     *
     * @throws IOException if an entry does not match its signature, or if a signed jar has an
     *     unsigned entry
     */
    static void verify(Path directory) throws IOException {
        List<Path> jars;
        try (Stream<Path> files = Files.list(directory)) {
            jars = files.filter(file -> file.toString().endsWith(".jar")).sorted().toList();
        }
        for (Path jar : jars) verifyJar(jar);
    }

    private static void verifyJar(Path path) throws IOException {
        boolean isSigned = false;
        String unsignedEntry = "";
        try (JarFile jar = new JarFile(path.toFile())) {
            for (JarEntry entry : jar.stream().toList()) {
                if (entry.isDirectory() || entry.getName().matches(SIGNATURE_FILE_PATTERN)) {
                    continue;
                }
                try (InputStream in = jar.getInputStream(entry)) {
                    in.transferTo(OutputStream.nullOutputStream());
                }
                if (entry.getCodeSigners() == null) unsignedEntry = entry.getName();
                else isSigned = true;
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
        if (!isSigned || unsignedEntry.isEmpty()) return;
        throw new IOException(
                path.getFileName() + " is signed but contains the unsigned entry " + unsignedEntry);
    }
}
