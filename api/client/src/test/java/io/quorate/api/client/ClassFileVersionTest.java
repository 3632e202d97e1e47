package io.quorate.api.client;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;

import java.io.DataInputStream;
import java.io.File;
import java.io.IOException;
import java.lang.reflect.ClassFileFormatVersion;
import java.nio.file.FileSystem;
import java.nio.file.FileSystems;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.stream.Stream;

/**
 * Checks that Java 21 can load every class of the client and of its dependencies. The other tests
 * load only some of them.
 */
final class ClassFileVersionTest {
    private static final int CLASS_FILE_MAGIC = 0xCAFEBABE;

    /** Returns the jars and directories of the module path and of the class path. */
    static Stream<Path> libraries() {
        return Stream.of("jdk.module.path", "java.class.path")
                .flatMap(name -> Stream.of(System.getProperty(name, "").split(File.pathSeparator)))
                .filter(entry -> !entry.isEmpty())
                .map(Path::of);
    }

    @ParameterizedTest
    @MethodSource("libraries")
    void noClassNeedsMoreThanJava21(Path library) throws IOException {
        if (Files.isDirectory(library)) {
            checkClasses(library, library);
            return;
        }
        try (FileSystem jar = FileSystems.newFileSystem(library)) {
            checkClasses(library, jar.getPath("/"));
        }
    }

    private static void checkClasses(Path library, Path root) throws IOException {
        // Java 21 ignores the classes that a multi-release jar has for later versions.
        Path versioned = root.resolve("META-INF/versions");
        try (Stream<Path> files = Files.walk(root)) {
            for (Path file : files.toList()) {
                if (!file.toString().endsWith(".class") || file.startsWith(versioned)) continue;
                int version = majorVersion(file);
                assertTrue(
                        version <= ClassFileFormatVersion.RELEASE_21.major(),
                        () ->
                                "%s in %s has class file version %d"
                                        .formatted(file, library, version));
            }
        }
    }

    private static int majorVersion(Path classFile) throws IOException {
        try (var in = new DataInputStream(Files.newInputStream(classFile))) {
            assertEquals(CLASS_FILE_MAGIC, in.readInt());
            in.skipNBytes(Short.BYTES); // The minor version.
            return in.readUnsignedShort();
        }
    }
}
