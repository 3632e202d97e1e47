package io.quorate.engine.server;

import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.quorate.api.common.ConfigException;
import io.quorate.engine.server.LibraryVersions.Library;

import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;

class LibraryVersionsTest {
    private static final Library PROTOBUF = LibraryVersions.CORE.getFirst();

    /** The locations in a Maven repository, a Spring Boot jar and a Quarkus application. */
    private static final List<String> URLS =
            List.of(
                    "jar:file:/protobuf-java-1.0/protobuf-java-%s.jar!/A.class",
                    "jar:nested:/app-1.0.jar/!BOOT-INF/lib/protobuf-java-%s.jar!/A.class",
                    "jar:file:/lib/main/com.google.protobuf.protobuf-java-%s.jar!/A.class");

    @Test
    void librariesOfThisBuildAreSupported() {
        LibraryVersions.check();
    }

    @ParameterizedTest
    @ValueSource(strings = {"4.28.2", "4.100.0", "4.37.0-RC1", "shaded"})
    void versionInsideTheRangeIsAccepted(String version) {
        for (String url : URLS) LibraryVersions.check(PROTOBUF, url.formatted(version));
    }

    @ParameterizedTest
    @ValueSource(strings = {"3.25.9", "4.9.0", "4.28.1", "5.0.0"})
    void versionOutsideTheRangeIsNamed(String version) {
        for (String url : URLS) {
            var error =
                    assertThrows(
                            ConfigException.class,
                            () -> LibraryVersions.check(PROTOBUF, url.formatted(version)));
            assertTrue(error.getMessage().startsWith("protobuf-java " + version), error::toString);
            assertTrue(error.getMessage().contains(PROTOBUF.range()), error::toString);
        }
    }

    @Test
    void rangesAreDocumented() throws IOException {
        List<String> lines = Files.readAllLines(Path.of("../../docs/reference/versions.md"));
        List<Library> libraries = new ArrayList<>(LibraryVersions.CORE);
        libraries.addAll(LibraryVersions.OPTIONAL.values());
        for (Library library : libraries) {
            assertTrue(
                    lines.stream()
                            .anyMatch(line ->
                                    line.contains(library.artifact())
                                            && line.contains(library.range())),
                    library::toString);
        }
    }
}
