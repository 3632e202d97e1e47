package io.quorate.e2e.architecture;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.quorate.e2e.framework.Binaries;

import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

import java.io.IOException;
import java.io.InputStream;
import java.lang.annotation.Annotation;
import java.lang.classfile.ClassFile;
import java.lang.classfile.constantpool.ClassEntry;
import java.lang.classfile.constantpool.PoolEntry;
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
    private static final String SPI_PREFIX = "io.quorate.spi.";
    private static final String STORAGE_PROVIDER_CLASS = SPI_PREFIX + "storage.StorageProvider";
    private static final String TRANSPORT_COMMON = "io.quorate.transport.common";

    /** The types of an internal module that transport plugins use. */
    private static final List<String> COMMON_TYPES =
            List.of("HostLookup", "InvalidValueException", "IpLiteral", "MemberUrl");

    private static final Path BASELINE = Path.of("src/test/resources/spi.txt");

    /** The public exported types, by name. */
    private final TreeMap<String, Class<?>> types = loadSpiTypes();

    @Test
    void spiSignaturesMatchBaseline() throws IOException {
        Set<String> signatures = new TreeSet<>();
        for (Class<?> type : types.values()) {
            if (!isExperimental(type)) collectSignatures(type, signatures);
        }
        Path actualFile = Files.write(Path.of("target/spi.txt"), signatures);
        Set<String> baseline = new TreeSet<>(readResource("/spi.txt").lines().toList());
        assertEquals(
                List.of(),
                differences(baseline, signatures),
                "the SPI has changed. Removing or changing a signature breaks existing plugins and requires a new SPI_MAJOR. Adding one requires a new SPI_MINOR, unless the current one is unreleased. See package-info.java in spi/plugin for the rules. If the change is intended, copy %s to distribution/testing/e2e/%s"
                        .formatted(actualFile.toAbsolutePath(), BASELINE));
    }

    @Test
    void noExperimentalApiIsPastItsDeadline() throws ReflectiveOperationException {
        for (Class<?> type : types.values()) {
            List<AnnotatedElement> elements = new ArrayList<>(List.of(type));
            elements.addAll(List.of(type.getDeclaredMethods()));
            elements.addAll(List.of(type.getDeclaredConstructors()));
            elements.addAll(List.of(type.getDeclaredFields()));
            for (AnnotatedElement element : elements) {
                for (Annotation annotation : element.getAnnotations()) {
                    if (!isExperimental(annotation)) continue;
                    String deadlineVersion =
                            (String)
                                    annotation
                                            .annotationType()
                                            .getMethod("until")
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

    /** The compiler accepts more, because it sees the whole of each required module. */
    @ParameterizedTest
    @ValueSource(
            strings = {
                "backends/backup-s3",
                "backends/encryption",
                "distribution/examples/service-registry",
                "distribution/plugins/conscrypt",
                "distribution/plugins/fips",
                "distribution/plugins/ldap",
                "distribution/plugins/oidc",
                "distribution/plugins/schema",
                "transports/hazelcast"
            })
    void optionalPluginUsesNoOtherClassOfServer(String module) throws IOException {
        Path classes = Path.of(System.getProperty("quorate.base", ""), module, "target/classes");
        try (Stream<Path> files = Files.walk(classes)) {
            for (Path file : files.filter(path -> path.toString().endsWith(".class")).toList()) {
                for (PoolEntry entry : ClassFile.of().parse(file).constantPool()) {
                    if (!(entry instanceof ClassEntry type)) continue;
                    String name = type.asInternalName();
                    assertTrue(
                            !name.startsWith("io/quorate/")
                                    || types.containsKey(name.replace('/', '.'))
                                    || Files.exists(classes.resolve(name + ".class")),
                            file + " uses " + name);
                }
            }
        }
    }

    private static List<String> differences(Set<String> baseline, Set<String> signatures) {
        Stream<String> removed = baseline.stream().filter(line -> !signatures.contains(line));
        Stream<String> added = signatures.stream().filter(line -> !baseline.contains(line));
        return Stream.concat(removed.map("removed: "::concat), added.map("new: "::concat)).toList();
    }

    private static int compareVersions(String left, String right) {
        return Arrays.compare(
                Arrays.stream(left.split("\\.")).mapToInt(Integer::parseInt).toArray(),
                Arrays.stream(right.split("\\.")).mapToInt(Integer::parseInt).toArray());
    }

    /**
     * Returns the SPI version of the package's provider. {@code transports/common} uses the
     * transport version, and other packages without a provider use the storage version.
     */
    private String spiVersion(String packageName) throws ReflectiveOperationException {
        String spiPackage =
                packageName.startsWith(TRANSPORT_COMMON) ? SPI_PREFIX + "transport" : packageName;
        Class<?> provider =
                types.values().stream()
                        .filter(type -> type.getPackageName().equals(spiPackage))
                        .filter(type -> type.getSimpleName().endsWith("Provider"))
                        .findFirst()
                        .orElse(types.get(STORAGE_PROVIDER_CLASS));
        return provider.getField("SPI_MAJOR").get(null)
                + "."
                + provider.getField("SPI_MINOR").get(null);
    }

    // ---- reading the jars

    private static TreeMap<String, Class<?>> loadSpiTypes() {
        ModuleFinder finder = ModuleFinder.of(Binaries.home().resolve("lib"));
        Set<String> modules =
                finder.findAll().stream()
                        .map(module -> module.descriptor().name())
                        .filter(name ->
                                name.startsWith(SPI_PREFIX) || name.equals(TRANSPORT_COMMON))
                        .collect(Collectors.toCollection(TreeSet::new));
        ModuleLayer boot = ModuleLayer.boot();
        Configuration configuration =
                boot.configuration().resolve(finder, ModuleFinder.of(), modules);
        ModuleLayer layer =
                boot.defineModulesWithOneLoader(
                        configuration, ClassLoader.getPlatformClassLoader());
        TreeMap<String, Class<?>> types = new TreeMap<>();
        for (String name : modules) {
            Module module = layer.findModule(name).orElseThrow();
            for (String className : classNames(finder.find(name).orElseThrow())) {
                Class<?> loadedClass = Class.forName(module, className);
                boolean exported = module.isExported(loadedClass.getPackageName());
                if (exported && isPubliclyAccessible(loadedClass)) {
                    types.put(className, loadedClass);
                }
            }
        }
        Module common = layer.findModule("io.quorate.api.common").orElseThrow();
        for (String name : COMMON_TYPES) {
            Class<?> type = Class.forName(common, common.getName() + "." + name);
            types.put(type.getName(), type);
        }
        return types;
    }

    private static List<String> classNames(ModuleReference module) {
        try (ModuleReader reader = module.open();
                Stream<String> files = reader.list()) {
            return files.filter(file -> file.endsWith(".class") && !file.endsWith("-info.class"))
                    .map(file -> file.substring(0, file.length() - 6).replace('/', '.'))
                    .toList();
        } catch (IOException e) {
            throw new AssertionError(e);
        }
    }

    private static boolean isPubliclyAccessible(Class<?> type) {
        if (type.isAnonymousClass() || type.isLocalClass()) return false;
        boolean isPublic = type.accessFlags().contains(AccessFlag.PUBLIC);
        return isPublic
                && (type.getDeclaringClass() == null
                        || isPubliclyAccessible(type.getDeclaringClass()));
    }

    // ---- describing a type

    /**
     * Adds one line for the type and one per member, each prefixed with the type name for sorting.
     */
    private static void collectSignatures(Class<?> type, Set<String> lines) {
        StringBuilder declaration = new StringBuilder(type.toGenericString());
        appendTypeClause(declaration, " extends ", Stream.ofNullable(type.getGenericSuperclass()));
        appendTypeClause(declaration, " implements ", Arrays.stream(type.getGenericInterfaces()));
        if (type.isSealed()) {
            appendTypeClause(
                    declaration, " permits ", Arrays.stream(type.getPermittedSubclasses()));
        }
        lines.add(signatureLine(type, declaration.toString()));
        for (Field field : type.getDeclaredFields()) {
            if (isPublicApi(field)) lines.add(signatureLine(type, field.toGenericString()));
        }
        for (Constructor<?> constructor : type.getDeclaredConstructors()) {
            if (isPublicApi(constructor)) {
                lines.add(signatureLine(type, constructor.toGenericString()));
            }
        }
        for (Method method : type.getDeclaredMethods()) {
            if (isPublicApi(method)) lines.add(signatureLine(type, method.toGenericString()));
        }
    }

    private static String signatureLine(Class<?> type, String signature) {
        String name = type.getName();
        String text =
                signature.replace(name + ".", "").replace(SPI_PREFIX, "").replace("java.lang.", "");
        return name.replace(SPI_PREFIX, "") + ": " + text;
    }

    private static void appendTypeClause(
            StringBuilder text, String keyword, Stream<? extends Type> types) {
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
        boolean annotated = Arrays.stream(element.getAnnotations()).anyMatch(SpiIT::isExperimental);
        return annotated
                || element instanceof Class<?> type
                        && type.getDeclaringClass() != null
                        && isExperimental(type.getDeclaringClass());
    }

    /** Compares by name, because the annotation is loaded from the server's jars. */
    private static boolean isExperimental(Annotation annotation) {
        return annotation.annotationType().getName().equals(SPI_PREFIX + "plugin.Experimental");
    }

    private static String readResource(String name) throws IOException {
        try (InputStream in = SpiIT.class.getResourceAsStream(name)) {
            return new String(in.readAllBytes(), StandardCharsets.UTF_8);
        }
    }
}
