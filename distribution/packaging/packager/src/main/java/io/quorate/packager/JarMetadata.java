package io.quorate.packager;

import static java.util.Objects.requireNonNull;

import java.io.IOException;
import java.io.InputStream;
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
    private static final Pattern JAR_NAME_PATTERN = Pattern.compile("(.+?)(?:-([0-9].*))?\\.jar");

    private JarMetadata() {}

    /** Describes a jar with its checksum and the artifacts that are shaded into it. */
    static SbomComponent describe(Path jar, List<SbomComponent> knownComponents)
            throws IOException {
        String fileName = jar.getFileName().toString();
        List<SbomComponent> embeddedArtifacts = readEmbeddedArtifacts(jar);
        SbomComponent jarComponent =
                Stream.concat(knownComponents.stream(), embeddedArtifacts.stream())
                        .filter(component -> component.jarName().equals(fileName))
                        .findFirst()
                        .orElseGet(() -> fromFileName(fileName));
        List<Map<String, Object>> shadedComponents =
                embeddedArtifacts.stream()
                        .filter(component -> !component.name().equals(jarComponent.name()))
                        .map(component ->
                                component
                                        .withField("bom-ref", fileName + "!" + component.ref())
                                        .fields())
                        .toList();
        return (shadedComponents.isEmpty()
                        ? jarComponent
                        : jarComponent.withField("components", shadedComponents))
                .withHashOf(jar);
    }

    private static SbomComponent fromFileName(String fileName) {
        Matcher matcher = JAR_NAME_PATTERN.matcher(fileName);
        return SbomComponent.of("library", matcher.replaceFirst("$1"), matcher.replaceFirst("$2"));
    }

    /**
     * Lists the artifacts in a jar, from its {@code pom.properties} files, the {@code
     * Merged-Artifacts} manifest attribute of Quorate's shaded jar, and the reviewed list of those
     * that have neither.
     */
    private static List<SbomComponent> readEmbeddedArtifacts(Path jar) throws IOException {
        List<SbomComponent> artifacts = new ArrayList<>();
        try (JarFile file = new JarFile(jar.toFile())) {
            for (JarEntry entry : file.stream().toList()) {
                if (!entry.getName().startsWith("META-INF/maven/")
                        || !entry.getName().endsWith("/pom.properties")) continue;
                Properties pom = new Properties();
                pom.load(file.getInputStream(entry));
                artifacts.add(
                        mavenComponent(
                                pom.getProperty("groupId", ""),
                                pom.getProperty("artifactId", ""),
                                pom.getProperty("version", "")));
            }
            String mergedArtifacts =
                    Optional.ofNullable(file.getManifest())
                            .map(manifest ->
                                    manifest.getMainAttributes().getValue("Merged-Artifacts"))
                            .orElse("");
            for (String artifact : (mergedArtifacts + " " + reviewedArtifacts(jar)).split(" ")) {
                String[] parts = artifact.split(":");
                if (parts.length == 3) artifacts.add(mavenComponent(parts[0], parts[1], parts[2]));
            }
        }
        return artifacts;
    }

    /** Returns the jar's line of {@code shaded-libraries.properties}, or the empty string. */
    private static String reviewedArtifacts(Path jar) throws IOException {
        Properties artifactsByJar = new Properties();
        try (InputStream in =
                JarMetadata.class.getResourceAsStream("shaded-libraries.properties")) {
            artifactsByJar.load(requireNonNull(in));
        }
        return artifactsByJar.getProperty(jar.getFileName().toString(), "");
    }

    private static SbomComponent mavenComponent(String group, String artifact, String version) {
        String purl = "pkg:maven/%s/%s@%s?type=jar".formatted(group, artifact, version);
        return SbomComponent.library(artifact, version, purl).withField("group", group);
    }
}
