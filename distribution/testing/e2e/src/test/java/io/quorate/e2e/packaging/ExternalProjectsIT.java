package io.quorate.e2e.packaging;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.quorate.e2e.framework.Binaries;
import io.quorate.e2e.framework.Exec;
import io.quorate.e2e.framework.Members;

import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.extension.RegisterExtension;

import java.io.IOException;
import java.lang.classfile.ClassFile;
import java.lang.classfile.constantpool.FieldRefEntry;
import java.lang.classfile.constantpool.MemberRefEntry;
import java.lang.classfile.constantpool.PoolEntry;
import java.lang.classfile.constantpool.Utf8Entry;
import java.lang.invoke.MethodType;
import java.net.URL;
import java.net.URLClassLoader;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeSet;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Stream;

/**
 * Builds the examples of the embedded server and the admission plugin as ordinary Maven projects,
 * which inherit nothing from Quorate's build.
 */
@Tag("nightly")
class ExternalProjectsIT {
    static final String OLDEST_JUNIT = "5.11.4";

    @RegisterExtension static final Members MEMBERS = Members.perClass();

    private static final Path SOURCES = Path.of(System.getProperty("quorate.base", ""));
    private static final String JETCD = dependency("io.etcd", "jetcd-core", "0.8.7", "compile");
    static final Pattern GUIDE_FILE =
            Pattern.compile(
                    "^`([\\w./-]+)`:\n\n```\\w+\n(.*?)^```", Pattern.MULTILINE | Pattern.DOTALL);
    private static final String POM =
            """
            <project>
              <modelVersion>4.0.0</modelVersion>
              <groupId>com.example</groupId><artifactId>%s</artifactId><version>1</version>
              %s
            </project>
            """;
    private static final String APPLICATION =
            """
            <properties><maven.compiler.release>25</maven.compiler.release></properties>
            <dependencies>%s</dependencies>
            <build><plugins>
              <plugin><artifactId>maven-compiler-plugin</artifactId><version>3.16.0</version></plugin>
              <plugin><artifactId>maven-surefire-plugin</artifactId><version>3.7.0</version></plugin>
              <plugin><artifactId>maven-jar-plugin</artifactId><version>3.5.1</version></plugin>
            </plugins></build>
            """;

    private static Path directory;

    @BeforeAll
    @Timeout(900)
    static void build() throws Exception {
        directory = MEMBERS.newDirectory("external");
        Release release = Release.stagedOrStandIn(MEMBERS.newDirectory("release"));
        String guide = release.guide("getting-started/embedded-server.md");
        String embedded = codeBlock(guide, "<dependency>");
        writeApplication("embedded-first", embedded + JETCD + junit(OLDEST_JUNIT), guide);
        writeApplication("jetcd-first", junit("6.1.3") + JETCD + embedded, guide);
        Matcher file = GUIDE_FILE.matcher(release.guide("extending/admission-plugin.md"));
        while (file.find()) {
            write("protect/" + file.group(1), file.group(2).replace("6.1.3", OLDEST_JUNIT));
        }
        String modules =
                "<module>embedded-first</module><module>jetcd-first</module><module>protect</module>";
        write(
                "pom.xml",
                POM.formatted(
                        "all", "<packaging>pom</packaging><modules>" + modules + "</modules>"));
        // Overrides the checkout's -T3: Maven 3.8 can fail if two modules download the same file.
        String command = "mvn -B -ntp -T1 package";
        VendorGuideIT.runScript(command, directory, release.environment(directory));
    }

    private static String codeBlock(String page, String marker) {
        int position = page.indexOf(marker);
        int start = page.indexOf('\n', page.lastIndexOf("```", position));
        return page.substring(start, page.indexOf("```", position));
    }

    private static String dependency(String group, String artifact, String version, String scope) {
        return "<dependency><groupId>%s</groupId><artifactId>%s</artifactId><version>%s</version><scope>%s</scope></dependency>"
                .formatted(group, artifact, version, scope);
    }

    private static String junit(String version) {
        return dependency("org.junit.jupiter", "junit-jupiter", version, "test");
    }

    private static void writeApplication(String name, String dependencies, String guide)
            throws IOException {
        String project = codeBlock(guide, "<repositories>") + APPLICATION.formatted(dependencies);
        write(name + "/pom.xml", POM.formatted(name, project));
        write(
                name + "/src/test/java/ServiceRegistryTest.java",
                codeBlock(guide, "class ServiceRegistryTest"));
    }

    private static void write(String name, String content) throws IOException {
        Path file = directory.resolve(name);
        Files.createDirectories(file.getParent());
        Files.writeString(file, content);
    }

    /** Returns the jars with which a test class has passed. */
    private static List<Path> jars(String project, String testClass) throws IOException {
        String report =
                Files.readString(
                        directory.resolve(
                                project + "/target/surefire-reports/TEST-" + testClass + ".xml"));
        assertTrue(report.contains("<testcase") && !report.contains("<skipped"), report);
        String classPath =
                report.split("name=\"surefire.test.class.path\" value=\"")[1].split("\"")[0];
        return Stream.of(classPath.split(":"))
                .filter(entry -> entry.endsWith(".jar"))
                .map(Path::of)
                .toList();
    }

    private static Set<String> applicationLibraries(String project) throws IOException {
        Set<String> names = new TreeSet<>();
        for (Path jar : jars(project, "ServiceRegistryTest")) {
            names.add(jar.getFileName().toString());
        }
        names.removeIf(name -> name.matches("(junit|jspecify|quorate-distribution-embedded)-.*"));
        return names;
    }

    @Test
    void embeddedServerLeavesTheApplicationsLibrariesUnchanged() throws IOException {
        Set<String> libraries = applicationLibraries("embedded-first");
        assertEquals(libraries, applicationLibraries("jetcd-first"));
        assertTrue(
                libraries.stream().anyMatch(name -> name.startsWith("protobuf-java-")),
                libraries::toString);
        for (String name : libraries) {
            boolean isServerVersion = Files.exists(Binaries.home().resolve("lib").resolve(name));
            assertFalse(
                    isServerVersion
                            && name.matches(
                                    "(quorate|grpc|protobuf|guava|helidon|jackson|logback)-.*"),
                    name);
        }
    }

    @Test
    void admissionExampleInstalls() {
        String jar = directory.resolve("protect/target/protect-1.0.0.jar").toString();
        String pluginsDir = "--plugins-dir=" + directory.resolve("plugins");
        Exec.Result result =
                Exec.run(
                        List.of(
                                Binaries.quorate().toString(),
                                "plugins",
                                pluginsDir,
                                "install",
                                jar),
                        Map.of(),
                        "");
        assertTrue(result.stdout().startsWith("installed protect 1.0.0"), result::toString);
    }

    @Test
    @Timeout(900)
    void gradleBuildOfTheGuidePassesTheTck() throws Exception {
        Release release = Release.staged();
        write(
                "gradle/build.gradle",
                codeBlock(release.guide("extending/libraries.md"), "collectPlugin"));
        Path project = directory.resolve("gradle");
        String script =
                "cp -r '%s/distribution/examples/plugin-templates/discovery/src' . && %s/bin/gradle --no-daemon build && grep -r '<testcase' build/test-results && %s plugins install --plugins-dir=plugins target/plugin && %<s plugins --plugins-dir=plugins"
                        .formatted(
                                SOURCES, Binaries.nightlyTool("gradle-9.3.1"), Binaries.quorate());
        String output = VendorGuideIT.runScript(script, project, release.environment(project));
        assertTrue(output.contains("(opens java.base/java.nio)"), output);
    }

    /** Covers the TCKs and tests that no build runs on the oldest JUnit. */
    @Test
    void everyTckLinksAgainstTheOldestJUnit() throws Exception {
        List<URL> urls = new ArrayList<>();
        for (Path jar : jars("protect", "com.example.protect.ProtectTest")) {
            urls.add(jar.toUri().toURL());
        }
        assertTrue(urls.toString().contains("junit-jupiter-api-" + OLDEST_JUNIT), urls::toString);
        try (var junit =
                        new URLClassLoader(
                                urls.toArray(URL[]::new), ClassLoader.getPlatformClassLoader());
                Stream<Path> files = Files.walk(SOURCES.resolve("spi"))) {
            List<Path> classes =
                    files.filter(file ->
                                    file.toString().matches(".*/spi/tck/target/classes/.*\\.class"))
                            .toList();
            assertFalse(classes.isEmpty());
            for (Path file : classes) {
                for (PoolEntry entry : ClassFile.of().parse(file).constantPool()) {
                    assertTrue(links(entry, junit), () -> file + " uses " + entry);
                }
            }
        }
    }

    /** Descriptors cover annotations, which a JVM silently ignores if their class is missing. */
    private static boolean links(PoolEntry entry, ClassLoader junit) throws ClassNotFoundException {
        if (entry instanceof Utf8Entry text) {
            Matcher type = Pattern.compile("L?(org/junit/[\\w/$]+);?").matcher(text.stringValue());
            return !type.matches() || junit.getResource(type.group(1) + ".class") != null;
        }
        if (!(entry instanceof MemberRefEntry member)
                || entry instanceof FieldRefEntry
                || !member.owner().asInternalName().startsWith("org/junit/")
                || member.name().equalsString("<init>")) {
            return true;
        }
        Class<?> owner = junit.loadClass(member.owner().asInternalName().replace('/', '.'));
        return Stream.of(owner.getMethods())
                .filter(method -> member.name().equalsString(method.getName()))
                .map(method ->
                        MethodType.methodType(method.getReturnType(), method.getParameterTypes()))
                .anyMatch(type -> member.type().equalsString(type.descriptorString()));
    }
}
