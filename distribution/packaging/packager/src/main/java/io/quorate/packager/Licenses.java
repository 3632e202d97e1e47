package io.quorate.packager;

import java.io.IOException;
import java.io.InputStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Set;
import java.util.TreeSet;
import java.util.jar.JarEntry;
import java.util.jar.JarFile;

/**
 * Writes the {@code licenses} directory: a list of all jars, the license files inside them, and the
 * vendor's license files.
 */
final class Licenses {
    private static final String LICENSE_ENTRY_REGEX = "(META-INF/)?(LICENSE|NOTICE|LICENCE)[^/]*";

    private Licenses() {}

    static void write(Path baseInstallation, Recipe recipe, Path home) throws IOException {
        Path directory = Files.createDirectories(home.resolve("licenses"));
        List<String> baseLicenseLines =
                Files.readAllLines(baseInstallation.resolve("licenses/README.md"));
        Set<String> lines = new TreeSet<>();
        for (Path jar : FileTrees.findJars(home)) {
            String prefix = "- " + jar.getFileName() + ": ";
            String pluginLine =
                    prefix
                            + "part of "
                            + home.relativize(jar.getParent())
                            + "; see the license files in this directory";
            lines.add(
                    baseLicenseLines.stream()
                            .filter(line -> line.startsWith(prefix))
                            .findFirst()
                            .orElse(pluginLine));
            extractLicenseFiles(jar, directory);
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
                "# Licenses\n\n%s %s: %s. Its libraries:\n\n%s\n"
                        .formatted(
                                recipe.displayName(),
                                recipe.version(),
                                recipe.license(),
                                String.join("\n", lines)));
    }

    private static void extractLicenseFiles(Path jar, Path directory) throws IOException {
        String prefix = jar.getFileName().toString().replaceFirst("\\.jar$", "-");
        try (JarFile file = new JarFile(jar.toFile())) {
            for (JarEntry entry :
                    file.stream()
                            .filter(candidate -> candidate.getName().matches(LICENSE_ENTRY_REGEX))
                            .toList()) {
                try (InputStream in = file.getInputStream(entry)) {
                    Files.write(
                            directory.resolve(prefix + entry.getName().replace("META-INF/", "")),
                            in.readAllBytes());
                }
            }
        }
    }
}
