package io.quorate.e2e.packaging;

import static io.quorate.e2e.framework.ReleaseArtifacts.valueAt;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertNotNull;

import io.quorate.api.common.JsonReader;

import java.io.IOException;
import java.io.InputStream;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeSet;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import java.util.zip.ZipEntry;
import java.util.zip.ZipFile;

/**
 * Compares an SBOM with the classes in the jars. The packager reads only a jar's metadata, which
 * many shaded libraries lack.
 */
final class ShadedLibraries {
    /** Matches the usual paths of relocated packages. */
    private static final Pattern RELOCATED =
            Pattern.compile(
                    "./(shaded?|shadow|repackaged|relocated|third_?party|external|com|org)/");

    /** Matches the part of a package's path that names its owner. */
    private static final Pattern OWNER = Pattern.compile("/((com|eu|io|net|org)/)?[^/]+/");

    private ShadedLibraries() {}

    /** Asserts that an SBOM lists each library that is shaded into a jar below a directory. */
    static void assertListed(Path sbom, Path directory) throws IOException {
        Map<String, Map<String, String>> listedByJar = read(sbom);
        List<List<String>> origins = readOrigins();
        Set<String> problems = new TreeSet<>();
        for (Path jar : findJars(directory)) {
            String name = jar.getFileName().toString();
            Set<String> listed = listedByJar.getOrDefault(name, Map.of()).keySet();
            for (String path : foreignPackages(jar)) {
                Optional<List<String>> origin =
                        origins.stream().filter(line -> path.contains(line.getFirst())).findFirst();
                if (origin.isEmpty()) {
                    problems.add(name + " has " + path + "; add it to shaded-packages.txt");
                    continue;
                }
                for (String library : origin.get().stream().skip(1).toList()) {
                    if (listed.contains(library)) continue;
                    problems.add(
                            name + " shades " + library + "; update shaded-libraries.properties");
                }
            }
        }
        assertEquals("", String.join("\n", problems));
    }

    /** Returns the versions of the shaded libraries in an SBOM, by jar and by group:artifact. */
    static Map<String, Map<String, String>> read(Path sbom) throws IOException {
        Map<String, Map<String, String>> librariesByJar = new HashMap<>();
        for (Object jar : componentsOf(JsonReader.parse(Files.readString(sbom)))) {
            Map<String, String> versions = new HashMap<>();
            for (Object library : componentsOf(jar)) {
                versions.put(
                        valueAt(library, "group") + ":" + valueAt(library, "name"),
                        (String) valueAt(library, "version"));
            }
            librariesByJar.put(
                    valueAt(jar, "name") + "-" + valueAt(jar, "version") + ".jar", versions);
        }
        return librariesByJar;
    }

    private static List<?> componentsOf(Object parent) {
        return valueAt(parent, "components") instanceof List<?> list ? list : List.of();
    }

    private static List<Path> findJars(Path directory) throws IOException {
        try (Stream<Path> files = Files.walk(directory)) {
            List<Path> jars = files.filter(file -> file.toString().endsWith(".jar")).toList();
            assertFalse(jars.isEmpty(), "no jars in " + directory);
            return jars;
        }
    }

    /**
     * Returns the packages of a jar that may be another project's, each as {@code /a/b/}. Those are
     * the relocated ones, or all of them if they have several owners.
     */
    private static List<String> foreignPackages(Path jar) throws IOException {
        Set<String> packages;
        try (ZipFile zip = new ZipFile(jar.toFile())) {
            packages =
                    zip.stream()
                            .map(ZipEntry::getName)
                            .filter(name -> name.endsWith(".class"))
                            .map(name ->
                                    "/" + name.replaceAll("^META-INF/versions/\\d+/|[^/]+$", ""))
                            .filter(path -> !path.equals("/"))
                            .collect(Collectors.toSet());
        }
        boolean merged = packages.stream().map(ShadedLibraries::ownerOf).distinct().count() > 1;
        return packages.stream().filter(path -> merged || RELOCATED.matcher(path).find()).toList();
    }

    private static String ownerOf(String path) {
        return OWNER.matcher(path).results().findFirst().orElseThrow().group();
    }

    /** Returns the words of each line of {@code shaded-packages.txt}. */
    private static List<List<String>> readOrigins() throws IOException {
        try (InputStream in = ShadedLibraries.class.getResourceAsStream("/shaded-packages.txt")) {
            assertNotNull(in);
            return new String(in.readAllBytes(), StandardCharsets.UTF_8)
                    .lines()
                    .filter(line -> !line.isBlank() && !line.startsWith("#"))
                    .map(line -> List.of(line.split(" +")))
                    .toList();
        }
    }
}
