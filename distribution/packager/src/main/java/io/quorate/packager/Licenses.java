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

/** The folder {@code licenses}: a list of all jars, the texts that they carry, and the vendor's. */
final class Licenses {
    private static final String TEXT = "(META-INF/)?(LICENSE|NOTICE|LICENCE)[^/]*";

    private Licenses() {}

    static void write(Path base, Recipe recipe, Path home) throws IOException {
        Path folder = Files.createDirectories(home.resolve("licenses"));
        List<String> known = Files.readAllLines(base.resolve("licenses/README.md"));
        Set<String> lines = new TreeSet<>();
        for (Path jar : Trees.jars(home)) {
            String start = "- " + jar.getFileName() + ": ";
            String ofPlugin =
                    start
                            + "part of "
                            + home.relativize(jar.getParent())
                            + "; see the texts in this folder";
            lines.add(
                    known.stream()
                            .filter(line -> line.startsWith(start))
                            .findFirst()
                            .orElse(ofPlugin));
            extract(jar, folder);
        }
        for (Path text : recipe.licenseTexts()) {
            Path target = folder.resolve(text.getFileName());
            if (Files.exists(target) || target.endsWith("README.md")) {
                throw new PackException(
                        "licenses has a " + text.getFileName() + " already; rename " + text);
            }
            Trees.copy(text, target);
        }
        Files.writeString(
                folder.resolve("README.md"),
                "# Licenses\n\n%s %s: %s. Its libraries:\n\n%s\n"
                        .formatted(
                                recipe.title(),
                                recipe.version(),
                                recipe.license(),
                                String.join("\n", lines)));
    }

    private static void extract(Path jar, Path folder) throws IOException {
        String prefix = jar.getFileName().toString().replaceFirst("\\.jar$", "-");
        try (JarFile file = new JarFile(jar.toFile())) {
            for (JarEntry entry :
                    file.stream().filter(one -> one.getName().matches(TEXT)).toList()) {
                try (InputStream in = file.getInputStream(entry)) {
                    Files.write(
                            folder.resolve(prefix + entry.getName().replace("META-INF/", "")),
                            in.readAllBytes());
                }
            }
        }
    }
}
