package io.quorate.e2e.packaging;

import static org.junit.jupiter.api.Assertions.assertEquals;

import io.quorate.e2e.framework.Members;
import io.quorate.e2e.framework.ReleaseArtifacts;

import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Objects;
import java.util.regex.Pattern;
import java.util.stream.Collectors;

/** Compiles the projects in {@code distribution/examples} that are not part of Quorate's build. */
@Tag("ci")
final class ExamplesIT {
    private static final String POM =
            """
            <project>
              <modelVersion>4.0.0</modelVersion>
              <groupId>com.example</groupId><artifactId>%s</artifactId><version>1</version>
              %s
            </project>
            """;

    /**
     * Spares CI the download and the start of Gradle, which {@link ServerExamplesIT} runs. Imports
     * Spring Boot's BOM as the Gradle build does, so that all of Spring has one version.
     */
    private static final String SPRING_PROJECT =
            """
            <properties><maven.compiler.release>25</maven.compiler.release></properties>
            <repositories>
              <repository><id>quorate</id><url>file://${env.QUORATE_RELEASE}/maven</url></repository>
            </repositories>
            <dependencyManagement><dependencies><dependency>
              <groupId>org.springframework.boot</groupId><artifactId>spring-boot-dependencies</artifactId>
              <version>%s</version><type>pom</type><scope>import</scope>
            </dependency></dependencies></dependencyManagement>
            <dependencies>%s</dependencies>
            <build><plugins>
              <plugin><artifactId>maven-compiler-plugin</artifactId><version>3.16.0</version></plugin>
              <plugin><artifactId>maven-surefire-plugin</artifactId><version>3.7.0</version></plugin>
            </plugins></build>
            """;

    private static final String DEPENDENCY =
            "<dependency><groupId>%s</groupId><artifactId>%s</artifactId><version>%s</version></dependency>";
    private static final Pattern GRADLE_DEPENDENCY =
            Pattern.compile("[iI]mplementation '([^:]+):([^:']+)(?::([^']+))?'");

    @RegisterExtension final Members members = Members.perTest();

    @Test
    void everySourceFileCompilesAndTheSpringServicePassesItsTests() throws Exception {
        Release release = Release.stagedOrStandIn(members.newDirectory("release"));
        Path directory = members.newDirectory("examples");
        String modules =
                ReleaseArtifacts.sh(
                        directory,
                        "tar -xzf \"$1\" --strip-components=1 && ls -d */ | sed 's,.*,<module>&</module>,'",
                        release.file("quorate-VERSION-examples.tar.gz"));
        Files.writeString(
                directory.resolve("pom.xml"),
                POM.formatted(
                        "all", "<packaging>pom</packaging><modules>" + modules + "</modules>"));
        writePom(directory.resolve("spring-boot-service"), release);

        VendorGuideIT.runScript(
                "mvn -B -ntp -T1 test-compile && mvn -B -ntp -pl spring-boot-service surefire:test",
                directory,
                release.environment(members.newDirectory("maven")));

        String withoutClassFile =
                """
                find . -path '*/src/*' -name '*.java' ! -name package-info.java |
                  sed 's,/src/main/java/,/target/classes/,; s,/src/test/java/,/target/test-classes/,; s,java$,class,' |
                  while read -r file; do [ -f "$file" ] || echo "$file"; done
                """;
        assertEquals("", ReleaseArtifacts.sh(directory, withoutClassFile));
    }

    private static void writePom(Path project, Release release) throws IOException {
        String build = Files.readString(project.resolve("build.gradle"));
        String springVersion = build.split("boot' version '")[1].split("'")[0];
        String dependencies =
                GRADLE_DEPENDENCY
                        .matcher(build)
                        .results()
                        .map(match ->
                                DEPENDENCY.formatted(
                                        match.group(1),
                                        match.group(2),
                                        match.group(1).equals("io.quorate")
                                                ? release.version()
                                                : Objects.requireNonNullElse(
                                                        match.group(3), springVersion)))
                        .collect(Collectors.joining());
        Files.writeString(
                project.resolve("pom.xml"),
                POM.formatted("service", SPRING_PROJECT.formatted(springVersion, dependencies)));
    }
}
