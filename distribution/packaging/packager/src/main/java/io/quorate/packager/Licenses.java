package io.quorate.packager;

import java.io.IOException;
import java.io.InputStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Set;
import java.util.TreeSet;
import java.util.function.Consumer;
import java.util.jar.JarEntry;
import java.util.jar.JarFile;
import java.util.stream.Collectors;

/**
 * Completes the {@code licenses} directory: a list of all jars with their declared licenses, the
 * license and notice files inside them, and the vendor's license files. {@code THIRD-PARTY.txt} has
 * the texts that Quorate's libraries do not carry.
 */
final class Licenses {
    private static final String LICENSE_ENTRY_REGEX =
            "(META-INF/)?[^/]*(LICEN[SC]E|NOTICE|THIRD-PARTY)[^/]*|licenses/\\w[^/]*";

    private Licenses() {}

    /** Writes the directory, and logs each third-party jar for which it has no license. */
    static void write(Recipe recipe, Sbom sbom, Path home, Consumer<String> log)
            throws IOException {
        Path directory = home.resolve("licenses");
        Set<String> lines = new TreeSet<>();
        for (Path jar : FileTrees.findJars(home)) {
            String name = jar.getFileName().toString();
            String licenses =
                    sbom.components().stream()
                            .filter(component -> component.jarName().equals(name))
                            .flatMap(component -> component.licenses().stream())
                            .collect(Collectors.joining("; "));
            Path texts = directory.resolve(name.replaceFirst("\\.jar$", ""));
            extractLicenseFiles(jar, texts);
            if (licenses.isEmpty()) {
                licenses = "part of " + home.relativize(jar.getParent());
                if (Files.exists(texts)) {
                    licenses += "; see its license files";
                } else if (!name.startsWith("quorate-")) {
                    log.accept(
                            home.relativize(jar)
                                    + " has no license file; unless it is your own, check that license-texts covers it");
                }
            }
            lines.add("- " + name + ": " + licenses);
        }
        for (Path licenseFile : recipe.licenseFiles()) {
            Path target = directory.resolve(licenseFile.getFileName());
            if (Files.exists(target) || target.endsWith("README.md")) {
                throw new PackagingException(
                        "licenses/"
                                + licenseFile.getFileName()
                                + " already exists; rename "
                                + licenseFile);
            }
            FileTrees.copy(licenseFile, target);
        }
        Files.writeString(
                directory.resolve("README.md"),
                """
                # Licenses

                %s %s: %s.

                Each subdirectory has the license and notice files of one library. THIRD-PARTY.txt covers the others.
                The licenses of a bundled Java runtime are in `runtime/legal`. The libraries declare these licenses:

                %s
                """
                        .formatted(
                                recipe.displayName(),
                                recipe.version(),
                                recipe.license(),
                                String.join("\n", lines)));
    }

    private static void extractLicenseFiles(Path jar, Path directory) throws IOException {
        try (JarFile file = new JarFile(jar.toFile())) {
            for (JarEntry entry : file.stream().toList()) {
                if (!entry.getName().matches(LICENSE_ENTRY_REGEX)) continue;
                Path target = directory.resolve(entry.getName());
                Files.createDirectories(target.getParent());
                try (InputStream in = file.getInputStream(entry)) {
                    Files.write(target, in.readAllBytes());
                }
            }
        }
    }
}
