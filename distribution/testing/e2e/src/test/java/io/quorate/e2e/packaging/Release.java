package io.quorate.e2e.packaging;

import static org.junit.jupiter.api.Assertions.assertFalse;

import io.quorate.e2e.framework.ReleaseArtifacts;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.HashMap;
import java.util.Map;
import java.util.regex.MatchResult;
import java.util.regex.Pattern;
import java.util.stream.Stream;

/** A directory that {@code .ci/release} has written, or a stand-in for one. */
record Release(Path directory, String version) {
    private static final Path SOURCES = Path.of(System.getProperty("quorate.base", ""));
    private static final String STAGED = System.getProperty("quorate.release", "");

    /** Matches the version that the documentation names: the next release, or its snapshot. */
    private static final Pattern DOCUMENTED_VERSION =
            Pattern.compile(
                    Pattern.quote(ReleaseArtifacts.VERSION.replace("-SNAPSHOT", ""))
                            + "(-SNAPSHOT)?");

    private static final String STAND_IN_SCRIPT =
            """
            sources=$1 version=$2
            ln -s "$3" .
            tar -czf "quorate-$version-examples.tar.gz" --transform "s,^,quorate-$version-examples/," \
              --exclude=service-registry -C "$sources/distribution/examples" $(ls "$sources/distribution/examples")
            for module in backends/encryption distribution/plugins/ldap distribution/plugins/schema \
                distribution/examples/service-registry; do
              plugin=$sources/$module/target/plugin
              "$JAVA_HOME/bin/jar" -c0Mf "quorate-plugin-$(ls "$plugin")-$version.zip" -C "$plugin" .
            done
            """;

    private static final Pattern MODULE = Pattern.compile("<module>(.*?)</module>");

    /** Returns the release in the directory {@code -Dquorate.release}. */
    static Release staged() {
        assertFalse(
                STAGED.isEmpty(),
                "no release; run .ci/nightly, or .ci/release and set -Dquorate.release=DIRECTORY");
        Path directory = Path.of(STAGED).toAbsolutePath();
        String chart = ReleaseArtifacts.sh(directory, "ls quorate-*-chart.tgz").strip();
        return new Release(directory, chart.replaceAll("^quorate-|-chart\\.tgz$", ""));
    }

    /**
     * Returns the staged release if there is one. Otherwise, fills an empty directory with the
     * files that the extension guides use, from the output of this build.
     */
    static Release stagedOrStandIn(Path directory) throws IOException {
        if (!STAGED.isEmpty()) return staged();
        Release release = new Release(directory, ReleaseArtifacts.VERSION);
        ReleaseArtifacts.sh(
                directory,
                STAND_IN_SCRIPT,
                SOURCES,
                release.version,
                ReleaseArtifacts.findBySuffix(release.version + ".tar.gz"));
        release.deploy("quorate", "pom", SOURCES.resolve("pom.xml"));
        release.deploy(
                "quorate-distribution-bom",
                "pom",
                SOURCES.resolve("distribution/bom/target/pom.xml"));
        String suffix = "-" + release.version + ".jar";
        for (MatchResult match :
                MODULE.matcher(Files.readString(SOURCES.resolve("pom.xml"))).results().toList()) {
            Path module = SOURCES.resolve(match.group(1));
            // A build of selected modules has skipped the others.
            if (!Files.isDirectory(module.resolve("target"))) continue;
            try (var jars =
                    Files.newDirectoryStream(module.resolve("target"), "quorate-*" + suffix)) {
                for (Path jar : jars) {
                    String artifact = jar.getFileName().toString().replace(suffix, "");
                    release.deploy(artifact, "pom", module.resolve("pom.xml"));
                    release.deploy(artifact, "jar", jar);
                }
            }
        }
        return release;
    }

    private void deploy(String artifact, String type, Path file) throws IOException {
        Path target = file("maven/io/quorate/%s/VERSION/%<s-VERSION.%s".formatted(artifact, type));
        Files.createDirectories(target.getParent());
        Files.copy(file, target);
    }

    /** Returns a file of the release. {@code VERSION} in its name stands for the version. */
    Path file(String name) {
        return directory.resolve(name.replace("VERSION", version));
    }

    /** Returns a page in {@code docs}, with the version of this release. */
    String guide(String page) throws IOException {
        return DOCUMENTED_VERSION
                .matcher(Files.readString(SOURCES.resolve("docs").resolve(page)))
                .replaceAll(version);
    }

    /**
     * Returns the variables for the commands of a guide, in a mutable map. Maven gets a new local
     * repository in {@code workDirectory}, with links to the user's for everything but Quorate. It
     * therefore takes Quorate's artifacts from this release, and downloads nothing twice.
     */
    Map<String, String> environment(Path workDirectory) throws IOException {
        Path userRepository = Path.of(System.getProperty("maven.repository", ""));
        Path repository = workDirectory.resolve("repository");
        linkEntries(userRepository, repository, "io");
        linkEntries(userRepository.resolve("io"), repository.resolve("io"), "quorate");
        Path mavenBinDirectory = Path.of(System.getProperty("maven.home", ""), "bin");
        return new HashMap<>(
                Map.ofEntries(
                        Map.entry("QUORATE_RELEASE", directory.toString()),
                        Map.entry("JAVA_HOME", System.getProperty("java.home")),
                        Map.entry("PATH", mavenBinDirectory + ":" + System.getenv("PATH")),
                        Map.entry("MAVEN_OPTS", "-Dmaven.repo.local=" + repository),
                        // All these processes are short-lived.
                        Map.entry("JAVA_TOOL_OPTIONS", "-XX:TieredStopAtLevel=1"),
                        Map.entry("QUORATE_AOT", "off")));
    }

    private static void linkEntries(Path from, Path to, String excluded) throws IOException {
        Files.createDirectories(to);
        if (!Files.isDirectory(from)) return;
        try (Stream<Path> entries = Files.list(from)) {
            for (Path entry : entries.toList()) {
                String name = entry.getFileName().toString();
                if (!name.equals(excluded)) Files.createSymbolicLink(to.resolve(name), entry);
            }
        }
    }
}
