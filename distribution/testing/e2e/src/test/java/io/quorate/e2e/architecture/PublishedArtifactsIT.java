package io.quorate.e2e.architecture;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import org.junit.jupiter.api.Test;

import java.io.IOException;
import java.lang.module.ModuleDescriptor;
import java.nio.ByteBuffer;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.TreeSet;
import java.util.regex.Pattern;

/** Rules for the modules in the Maven repository of a release. */
class PublishedArtifactsIT {
    private static final Path SOURCES = Path.of(System.getProperty("quorate.base", ""));

    /** On a class path, {@code ServiceLoader} ignores module descriptors. */
    @Test
    void everyProviderIsAlsoInAServiceFile() throws IOException {
        int count = 0;
        for (Path module : publishedModules()) {
            if (module.endsWith("bom")) continue;
            Path classes = module.resolve("target/classes");
            byte[] descriptor = Files.readAllBytes(classes.resolve("module-info.class"));
            for (var provides : ModuleDescriptor.read(ByteBuffer.wrap(descriptor)).provides()) {
                Path file = classes.resolve("META-INF/services/" + provides.service());
                assertEquals(
                        Set.copyOf(provides.providers()),
                        Set.copyOf(Files.readAllLines(file)),
                        file::toString);
                count++;
            }
        }
        assertTrue(count > 0);
    }

    @Test
    void bomListsExactlyThePublishedArtifacts() throws IOException {
        Set<String> published = new TreeSet<>();
        for (Path module : publishedModules())
            published.addAll(find(module, "\n  <artifactId>(.+)<"));
        assertEquals(
                published,
                new TreeSet<>(
                        find(SOURCES.resolve("distribution/bom"), "<artifactId>(quorate-.+)<")));
    }

    private static List<Path> publishedModules() throws IOException {
        List<Path> modules = new ArrayList<>();
        for (String name : find(SOURCES, "<module>(.+)<")) {
            Path module = SOURCES.resolve(name);
            if (find(module, "<publish.skip>(.+)<").contains("false")) modules.add(module);
        }
        return modules;
    }

    /** Returns the first group of each match in a module's POM. */
    private static List<String> find(Path module, String regex) throws IOException {
        String pom = Files.readString(module.resolve("pom.xml"));
        return Pattern.compile(regex).matcher(pom).results().map(match -> match.group(1)).toList();
    }
}
