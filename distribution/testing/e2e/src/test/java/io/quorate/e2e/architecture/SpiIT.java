package io.quorate.e2e.architecture;

import static org.junit.jupiter.api.Assertions.assertTrue;

import io.quorate.e2e.framework.Binaries;

import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

import java.io.IOException;
import java.lang.annotation.Annotation;
import java.lang.classfile.ClassFile;
import java.lang.classfile.constantpool.ClassEntry;
import java.lang.classfile.constantpool.PoolEntry;
import java.lang.module.ModuleFinder;
import java.lang.reflect.AnnotatedElement;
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

    /** The types of an internal module that plugins use. */
    private static final List<String> COMMON_TYPES =
            List.of("HostLookup", "InvalidValueException", "IpLiteral", "MemberUrl", "TextFiles");

    /** The public exported types, by name. */
    private final TreeMap<String, Class<?>> types = loadSpiTypes();

    @Test
    void spiSignaturesMatchBaseline() throws IOException {
        ExportedApi.assertMatchesBaseline(
                "spi.txt",
                ExportedApi.signatures(types.values(), SPI_PREFIX),
                "The SPI has changed. Removing or changing a signature breaks existing plugins and requires a new SPI_MAJOR. Adding one requires a new SPI_MINOR, unless the current one is unreleased. See package-info.java in spi/plugin for the rules.");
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
                    if (!ExportedApi.isExperimental(annotation)) continue;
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

    private static TreeMap<String, Class<?>> loadSpiTypes() {
        ModuleFinder finder = ModuleFinder.of(Binaries.home().resolve("lib"));
        Set<String> modules =
                finder.findAll().stream()
                        .map(module -> module.descriptor().name())
                        .filter(name ->
                                name.startsWith(SPI_PREFIX) || name.equals(TRANSPORT_COMMON))
                        .collect(Collectors.toCollection(TreeSet::new));
        ModuleLayer layer = ExportedApi.load(finder, modules);
        TreeMap<String, Class<?>> types = new TreeMap<>();
        for (String name : modules) {
            for (Class<?> type : ExportedApi.types(layer.findModule(name).orElseThrow())) {
                types.put(type.getName(), type);
            }
        }
        Module common = layer.findModule("io.quorate.api.common").orElseThrow();
        for (String name : COMMON_TYPES) {
            Class<?> type = Class.forName(common, common.getName() + "." + name);
            types.put(type.getName(), type);
        }
        return types;
    }
}
