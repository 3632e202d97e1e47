package io.quorate.e2e.architecture;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.quorate.e2e.framework.Binaries;

import org.junit.jupiter.api.Test;

import java.io.IOException;
import java.io.InputStream;
import java.io.UncheckedIOException;
import java.lang.classfile.ClassFile;
import java.lang.classfile.ClassModel;
import java.lang.classfile.constantpool.ClassEntry;
import java.lang.classfile.constantpool.MemberRefEntry;
import java.lang.classfile.constantpool.PoolEntry;
import java.net.URL;
import java.net.URLClassLoader;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeSet;
import java.util.jar.JarEntry;
import java.util.jar.JarFile;
import java.util.stream.Stream;

/**
 * An application may select older versions of the server's libraries than the build does. The
 * compiler binds a call to the best match in the newer version, so code can fail to link although
 * its source would compile against both. The JVM reports that only when the call first runs.
 */
final class OldestLibrariesIT {
    private static final Path OLDEST = Path.of("target/oldest-libraries");

    @Test
    void shippedClassesLinkAgainstTheOldestSupportedLibraries() throws IOException {
        List<Path> shippedJars = jarsIn(Binaries.home().resolve("lib"));
        List<Path> oldestJars = new ArrayList<>(shippedJars);
        for (Path jar : jarsIn(OLDEST)) {
            String pattern = jar.getFileName().toString().replace(".jar", "-\\d.*");
            assertTrue(
                    oldestJars.removeIf(it -> it.getFileName().toString().matches(pattern)),
                    pattern);
            oldestJars.add(jar);
        }
        Set<String> broken = new TreeSet<>();
        try (var shipped = new ClassPath(shippedJars);
                var oldest = new ClassPath(oldestJars)) {
            for (String user : quorateClasses(shippedJars)) {
                for (PoolEntry entry : shipped.find(user).orElseThrow().constantPool()) {
                    if (shipped.resolves(entry) && !oldest.resolves(entry)) {
                        broken.add(user + " -> " + entry);
                    }
                }
            }
        }
        assertEquals("", String.join("\n", broken));
    }

    private static List<Path> jarsIn(Path directory) throws IOException {
        try (Stream<Path> files = Files.list(directory)) {
            return files.filter(file -> file.toString().endsWith(".jar")).toList();
        }
    }

    /** Omits the BlockingV2 stubs, which are documented to need a recent gRPC. */
    private static List<String> quorateClasses(List<Path> jars) throws IOException {
        List<String> names = new ArrayList<>();
        for (Path jar : jars) {
            try (var file = new JarFile(jar.toFile())) {
                file.stream()
                        .map(JarEntry::getName)
                        .filter(name -> name.startsWith("io/quorate/") && name.endsWith(".class"))
                        .filter(name -> !name.endsWith("BlockingV2Stub.class"))
                        .forEach(name -> names.add(name.replace(".class", "")));
            }
        }
        return names;
    }

    /** Resolves symbolic references without loading a class. */
    private static final class ClassPath implements AutoCloseable {
        private final URLClassLoader files;
        private final Map<String, Optional<ClassModel>> classes = new HashMap<>();

        ClassPath(List<Path> jars) throws IOException {
            List<URL> urls = new ArrayList<>();
            for (Path jar : jars) urls.add(jar.toUri().toURL());
            files =
                    new URLClassLoader(
                            urls.toArray(URL[]::new), ClassLoader.getPlatformClassLoader());
        }

        Optional<ClassModel> find(String internalName) {
            return classes.computeIfAbsent(
                    internalName,
                    name -> {
                        try (InputStream in = files.getResourceAsStream(name + ".class")) {
                            return in == null
                                    ? Optional.empty()
                                    : Optional.of(ClassFile.of().parse(in.readAllBytes()));
                        } catch (IOException e) {
                            throw new UncheckedIOException(e);
                        }
                    });
        }

        boolean resolves(PoolEntry entry) {
            return switch (entry) {
                case ClassEntry type -> find(type.asInternalName()).isPresent();
                case MemberRefEntry member -> has(member.owner(), member);
                default -> true;
            };
        }

        /** Returns whether a class declares or inherits a member. */
        private boolean has(ClassEntry type, MemberRefEntry member) {
            ClassModel model = find(type.asInternalName()).orElse(null);
            if (model == null) return false;
            String wanted = member.name() + ":" + member.type();
            return Stream.concat(
                                    model.methods().stream()
                                            .map(it -> it.methodName() + ":" + it.methodType()),
                                    model.fields().stream()
                                            .map(it -> it.fieldName() + ":" + it.fieldType()))
                            .anyMatch(wanted::equals)
                    || Stream.concat(model.superclass().stream(), model.interfaces().stream())
                            .anyMatch(parent -> has(parent, member));
        }

        @Override
        public void close() throws IOException {
            files.close();
        }
    }
}
