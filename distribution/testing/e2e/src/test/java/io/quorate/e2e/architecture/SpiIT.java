package io.quorate.e2e.architecture;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.quorate.e2e.framework.Binaries;

import org.junit.jupiter.api.Test;

import java.io.IOException;
import java.io.InputStream;
import java.lang.annotation.Annotation;
import java.lang.module.Configuration;
import java.lang.module.ModuleFinder;
import java.lang.module.ModuleReader;
import java.lang.module.ModuleReference;
import java.lang.reflect.AccessFlag;
import java.lang.reflect.AnnotatedElement;
import java.lang.reflect.Constructor;
import java.lang.reflect.Field;
import java.lang.reflect.Member;
import java.lang.reflect.Method;
import java.lang.reflect.Type;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/** Compares the public SPI in the shipped jars with a recorded baseline. */
class SpiIT {
    private static final String SPI = "io.quorate.spi.";
    private static final String STORAGE = SPI + "storage.StorageProvider";
    private static final Path BASELINE = Path.of("src/test/resources/spi.txt");

    /** The public exported types, by name. */
    private final TreeMap<String, Class<?>> types = loadSpiTypes();

    @Test
    void spiSignaturesMatchBaseline() throws IOException {
        Set<String> found = new TreeSet<>();
        for (Class<?> type : types.values()) {
            if (!isExperimental(type)) describe(type, found);
        }
        Path copy = Files.write(Path.of("target/spi.txt"), found);
        Set<String> baseline = new TreeSet<>(resource("/spi.txt").lines().toList());
        assertEquals(
                List.of(),
                differences(baseline, found),
                "the SPI has changed. Removing or changing a signature breaks existing plugins and requires a new SPI_MAJOR. Adding one requires a new SPI_MINOR, unless the current one is unreleased. See package-info.java in spi/plugin for the rules. If the change is intended, copy %s to distribution/testing/e2e/%s"
                        .formatted(copy.toAbsolutePath(), BASELINE));
    }

    @Test
    void noExperimentalApiIsPastItsDeadline() throws ReflectiveOperationException {
        for (Class<?> type : types.values()) {
            List<AnnotatedElement> marked = new ArrayList<>(List.of(type));
            marked.addAll(List.of(type.getDeclaredMethods()));
            marked.addAll(List.of(type.getDeclaredConstructors()));
            marked.addAll(List.of(type.getDeclaredFields()));
            for (AnnotatedElement element : marked) {
                for (Annotation annotation : element.getAnnotations()) {
                    if (!isExperimental(annotation)) continue;
                    String deadlineVersion =
                            (String)
                                    annotation
                                            .annotationType()
                                            .getMethod("decideIn")
                                            .invoke(annotation);
                    String currentVersion = spiVersion(type.getPackageName());
                    assertTrue(
                            compareVersions(deadlineVersion, currentVersion) > 0,
                            element
                                    + " was due to be stabilized or removed in "
                                    + deadlineVersion
                                    + "; the SPI version is "
                                    + currentVersion);
                }
            }
        }
    }

    private static List<String> differences(Set<String> baseline, Set<String> found) {
        Stream<String> removed = baseline.stream().filter(line -> !found.contains(line));
        Stream<String> added = found.stream().filter(line -> !baseline.contains(line));
        return Stream.concat(removed.map("removed: "::concat), added.map("new: "::concat)).toList();
    }

    private static int compareVersions(String left, String right) {
        return Arrays.compare(
                Arrays.stream(left.split("\\.")).mapToInt(Integer::parseInt).toArray(),
                Arrays.stream(right.split("\\.")).mapToInt(Integer::parseInt).toArray());
    }

    /**
     * Returns the SPI version of the package's provider. The common plugin package uses the storage
     * version.
     */
    private String spiVersion(String packageName) throws ReflectiveOperationException {
        Class<?> provider =
                types.values().stream()
                        .filter(type -> type.getPackageName().equals(packageName))
                        .filter(type -> type.getSimpleName().endsWith("Provider"))
                        .findFirst()
                        .orElse(types.get(STORAGE));
        return provider.getField("SPI_MAJOR").get(null)
                + "."
                + provider.getField("SPI_MINOR").get(null);
    }

    // ---- reading the jars

    private static TreeMap<String, Class<?>> loadSpiTypes() {
        ModuleFinder lib = ModuleFinder.of(Binaries.home().resolve("lib"));
        Set<String> modules =
                lib.findAll().stream()
                        .map(module -> module.descriptor().name())
                        .filter(name -> name.startsWith(SPI))
                        .collect(Collectors.toCollection(TreeSet::new));
        ModuleLayer boot = ModuleLayer.boot();
        Configuration configuration = boot.configuration().resolve(lib, ModuleFinder.of(), modules);
        ModuleLayer layer =
                boot.defineModulesWithOneLoader(
                        configuration, ClassLoader.getPlatformClassLoader());
        TreeMap<String, Class<?>> types = new TreeMap<>();
        for (String name : modules) {
            Module module = layer.findModule(name).orElseThrow();
            for (String type : classes(lib.find(name).orElseThrow())) {
                Class<?> found = Class.forName(module, type);
                boolean exported = module.isExported(found.getPackageName());
                if (exported && isReachable(found)) types.put(type, found);
            }
        }
        return types;
    }

    private static List<String> classes(ModuleReference module) {
        try (ModuleReader reader = module.open();
                Stream<String> files = reader.list()) {
            return files.filter(file -> file.endsWith(".class") && !file.endsWith("-info.class"))
                    .map(file -> file.substring(0, file.length() - 6).replace('/', '.'))
                    .toList();
        } catch (IOException e) {
            throw new AssertionError(e);
        }
    }

    private static boolean isReachable(Class<?> type) {
        if (type.isAnonymousClass() || type.isLocalClass()) return false;
        boolean isPublic = type.accessFlags().contains(AccessFlag.PUBLIC);
        return isPublic
                && (type.getDeclaringClass() == null || isReachable(type.getDeclaringClass()));
    }

    // ---- describing a type

    /**
     * Adds one line for the type and one per member, each prefixed with the type name for sorting.
     */
    private static void describe(Class<?> type, Set<String> lines) {
        StringBuilder declaration = new StringBuilder(type.toGenericString());
        append(declaration, " extends ", Stream.ofNullable(type.getGenericSuperclass()));
        append(declaration, " implements ", Arrays.stream(type.getGenericInterfaces()));
        if (type.isSealed()) {
            append(declaration, " permits ", Arrays.stream(type.getPermittedSubclasses()));
        }
        lines.add(line(type, declaration.toString()));
        for (Field field : type.getDeclaredFields()) {
            if (isPublicApi(field)) lines.add(line(type, field.toGenericString()));
        }
        for (Constructor<?> constructor : type.getDeclaredConstructors()) {
            if (isPublicApi(constructor)) lines.add(line(type, constructor.toGenericString()));
        }
        for (Method method : type.getDeclaredMethods()) {
            if (isPublicApi(method)) lines.add(line(type, method.toGenericString()));
        }
    }

    private static String line(Class<?> type, String signature) {
        String name = type.getName();
        String text = signature.replace(name + ".", "").replace(SPI, "").replace("java.lang.", "");
        return name.substring(SPI.length()) + ": " + text;
    }

    private static void append(StringBuilder text, String keyword, Stream<? extends Type> types) {
        String names = types.map(Type::getTypeName).collect(Collectors.joining(", "));
        if (!names.isEmpty()) text.append(keyword).append(names);
    }

    private static <M extends Member & AnnotatedElement> boolean isPublicApi(M member) {
        Set<AccessFlag> flags = member.accessFlags();
        boolean visible = flags.contains(AccessFlag.PUBLIC) || flags.contains(AccessFlag.PROTECTED);
        boolean objectMethod = Set.of("equals", "hashCode", "toString").contains(member.getName());
        return visible && !objectMethod && !member.isSynthetic() && !isExperimental(member);
    }

    private static boolean isExperimental(AnnotatedElement element) {
        boolean marked = Arrays.stream(element.getAnnotations()).anyMatch(SpiIT::isExperimental);
        return marked
                || element instanceof Class<?> type
                        && type.getDeclaringClass() != null
                        && isExperimental(type.getDeclaringClass());
    }

    /** Compares by name, because the annotation is loaded from the server's jars. */
    private static boolean isExperimental(Annotation annotation) {
        return annotation.annotationType().getName().equals(SPI + "plugin.Experimental");
    }

    private static String resource(String name) throws IOException {
        try (InputStream in = SpiIT.class.getResourceAsStream(name)) {
            return new String(in.readAllBytes(), StandardCharsets.UTF_8);
        }
    }
}
