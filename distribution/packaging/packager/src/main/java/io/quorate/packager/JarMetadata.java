package io.quorate.packager;

import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Properties;
import java.util.jar.JarEntry;
import java.util.jar.JarFile;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Stream;

/**
 * Derives SBOM components from a jar's own metadata, for jars that Maven's dependency graph does
 * not cover completely.
 */
final class JarMetadata {
    private static final Pattern VERSIONED = Pattern.compile("(.+?)(?:-([0-9].*))?\\.jar");

    private JarMetadata() {}

    /** Describes a jar with its checksum and the artifacts that are shaded into it. */
    static SbomComponent describe(Path jar, List<SbomComponent> known) throws IOException {
        String file = jar.getFileName().toString();
        List<SbomComponent> embedded = artifacts(jar);
        SbomComponent self =
                Stream.concat(known.stream(), embedded.stream())
                        .filter(component -> component.jarName().equals(file))
                        .findFirst()
                        .orElseGet(() -> fromFileName(file));
        List<Map<String, Object>> merged =
                embedded.stream()
                        .filter(component -> !component.name().equals(self.name()))
                        .map(component ->
                                component.with("bom-ref", file + "!" + component.ref()).fields())
                        .toList();
        return (merged.isEmpty() ? self : self.with("components", merged)).withHashOf(jar);
    }

    private static SbomComponent fromFileName(String file) {
        Matcher name = VERSIONED.matcher(file);
        return SbomComponent.named("library", name.replaceFirst("$1"), name.replaceFirst("$2"));
    }

    /**
     * Lists the artifacts in a jar, from its {@code pom.properties} files and the {@code
     * Merged-Artifacts} manifest attribute of Quorate's shaded jar.
     */
    private static List<SbomComponent> artifacts(Path jar) throws IOException {
        List<SbomComponent> artifacts = new ArrayList<>();
        try (JarFile file = new JarFile(jar.toFile())) {
            for (JarEntry entry : file.stream().toList()) {
                if (!entry.getName().startsWith("META-INF/maven/")
                        || !entry.getName().endsWith("/pom.properties")) continue;
                Properties pom = new Properties();
                pom.load(file.getInputStream(entry));
                artifacts.add(
                        maven(
                                pom.getProperty("groupId", ""),
                                pom.getProperty("artifactId", ""),
                                pom.getProperty("version", "")));
            }
            String merged =
                    Optional.ofNullable(file.getManifest())
                            .map(manifest ->
                                    manifest.getMainAttributes().getValue("Merged-Artifacts"))
                            .orElse("");
            for (String artifact : merged.split(" ")) {
                String[] parts = artifact.split(":");
                if (parts.length == 3) artifacts.add(maven(parts[0], parts[1], parts[2]));
            }
        }
        return artifacts;
    }

    private static SbomComponent maven(String group, String artifact, String version) {
        String url = "pkg:maven/%s/%s@%s?type=jar".formatted(group, artifact, version);
        return SbomComponent.library(artifact, version, url).with("group", group);
    }
}
