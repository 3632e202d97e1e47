package io.quorate.e2e.architecture;

import static org.junit.jupiter.api.Assertions.assertEquals;

import com.tngtech.archunit.core.domain.JavaClass;
import com.tngtech.archunit.core.domain.JavaModifier;
import com.tngtech.archunit.core.importer.ClassFileImporter;

import io.quorate.e2e.framework.Binaries;
import io.quorate.e2e.framework.ReleaseArtifacts;

import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.FieldSource;
import org.junit.platform.commons.JUnitException;
import org.opentest4j.AssertionFailedError;

import java.io.IOException;
import java.lang.classfile.ClassFile;
import java.lang.classfile.attribute.ModuleAttribute;
import java.lang.constant.ModuleDesc;
import java.lang.module.ModuleDescriptor.Exports;
import java.lang.module.ModuleFinder;
import java.lang.reflect.Executable;
import java.lang.reflect.Field;
import java.lang.reflect.GenericArrayType;
import java.lang.reflect.Member;
import java.lang.reflect.Method;
import java.lang.reflect.ParameterizedType;
import java.lang.reflect.Type;
import java.lang.reflect.TypeVariable;
import java.lang.reflect.WildcardType;
import java.net.URI;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Collections;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.TreeSet;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/** Checks what an application sees of the client, {@code QuorateServer} and the JUnit server. */
class ApplicationApiIT {
    private static final Path SOURCES = Path.of(System.getProperty("quorate.base", ""));
    private static final String PREFIX = "io.quorate.";
    private static final List<String> API_MODULES =
            List.of("io.quorate.api.client", "io.quorate.server", "io.quorate.embedded");

    /** Exports only generated code, whose messages {@code WireContractTest} guards. */
    private static final String MESSAGES_MODULE = "io.quorate.api.proto";

    /** The packages of libraries whose types may appear in a signature. */
    private static final List<String> LIBRARY_PREFIXES =
            List.of("com.google.protobuf.", "io.grpc.", "org.jspecify.", "org.junit.");

    private static final String JUNIT_MODULE = "org.junit.jupiter.api";

    /** Has the shipped jars, and an application for each module of the API. */
    private static ModuleLayer layer;

    @BeforeAll
    static void loadModules(@TempDir Path applications) throws IOException {
        List<String> roots = new ArrayList<>(List.of(JUNIT_MODULE));
        for (String module : API_MODULES) {
            writeApplication(applications, module);
            roots.add(applicationOf(module));
        }
        Path embeddedJar =
                SOURCES.resolve(
                        "distribution/embedded/target/quorate-distribution-embedded-%s.jar"
                                .formatted(ReleaseArtifacts.VERSION));
        ModuleFinder finder =
                ModuleFinder.of(
                        applications,
                        Binaries.home().resolve("lib"),
                        embeddedJar,
                        jarOf(Test.class),
                        jarOf(JUnitException.class),
                        jarOf(AssertionFailedError.class));
        layer = ExportedApi.load(finder, roots);
    }

    @Test
    void signaturesMatchBaseline() throws IOException {
        List<Class<?>> types = new ArrayList<>();
        for (String name : API_MODULES) types.addAll(ExportedApi.types(module(name)));
        Set<String> lines = ExportedApi.signatures(types, PREFIX);
        for (String name : apiPackages()) lines.add("package " + name);
        ExportedApi.assertMatchesBaseline(
                "application-api.txt",
                lines,
                "The API for applications has changed. Removing or changing a signature breaks them; see docs/reference/versions.md for the rules.");
    }

    /** The starter runs on the class path, where every public type is part of its API. */
    @Test
    void starterMatchesBaseline() throws IOException {
        List<Class<?>> types = new ArrayList<>();
        for (JavaClass found : new ClassFileImporter().importPackages("io.quorate.spring")) {
            if (found.getModifiers().contains(JavaModifier.PUBLIC)) types.add(found.reflect());
        }
        types.removeIf(type -> !ExportedApi.isAccessible(type));
        Set<String> lines = ExportedApi.signatures(types, PREFIX);
        String metadata =
                Files.readString(
                        SOURCES.resolve(
                                "distribution/spring-boot-starter/target/classes/META-INF/spring-configuration-metadata.json"));
        Pattern.compile("\"name\": \"(quorate\\.[^\"]+)\",\\s*\"type\": \"([^\"]+)\"")
                .matcher(metadata)
                .results()
                .forEach(property ->
                        lines.add("property " + property.group(1) + ": " + property.group(2)));
        ExportedApi.assertMatchesBaseline(
                "starter-api.txt", lines, "The API of the Spring Boot starter has changed.");
    }

    @ParameterizedTest
    @FieldSource("API_MODULES")
    void modularApplicationReadsOnlyTheApi(String required) {
        Module application = module(applicationOf(required));
        Set<String> internal =
                exportedPackages(layer.modules().stream().filter(application::canRead).toList());
        internal.removeAll(apiPackages());
        assertEquals(Set.of(), internal, "a module that requires " + required + " reads internals");
    }

    @ParameterizedTest
    @FieldSource("API_MODULES")
    void signaturesMentionOnlyTheApiAndItsLibraries(String name) {
        Set<String> apiPackages = apiPackages();
        Set<String> leaks = new TreeSet<>();
        for (Class<?> type : ExportedApi.types(module(name))) {
            Set<Type> mentioned = new HashSet<>();
            for (Type declared : typesInSignatures(type)) collect(declared, mentioned);
            for (Type other : mentioned) {
                if (other instanceof Class<?> used && !isAllowed(used, apiPackages)) {
                    leaks.add(type.getName() + " mentions " + used.getTypeName());
                }
            }
        }
        assertEquals(Set.of(), leaks);
    }

    /** Only a release builds the Javadoc, so this reads its configuration. */
    @Test
    void publishedJavadocExcludesQualifiedExports() throws IOException {
        String pom = Files.readString(SOURCES.resolve("pom.xml"));
        List<String> excluded =
                List.of(pom.split("</?excludePackageNames>", -1)[1].strip().split(",\\s*"));
        List<String> documented =
                modulesWithMessages().stream()
                        .flatMap(module -> module.getDescriptor().exports().stream())
                        .filter(Exports::isQualified)
                        .map(Exports::source)
                        .filter(name -> !excluded.contains(name))
                        .toList();
        assertEquals(List.of(), documented, "add these to excludePackageNames in pom.xml");
    }

    private static boolean isAllowed(Class<?> type, Set<String> apiPackages) {
        if (type.isArray()) return isAllowed(type.componentType(), apiPackages);
        // The tests run on the class path, so the boot layer has only the JDK.
        return ModuleLayer.boot().equals(type.getModule().getLayer())
                || LIBRARY_PREFIXES.stream().anyMatch(type.getName()::startsWith)
                || apiPackages.contains(type.getPackageName()) && ExportedApi.isAccessible(type);
    }

    /** Returns the types in the declarations of a type and of its accessible members. */
    private static List<Type> typesInSignatures(Class<?> type) {
        List<Type> types = new ArrayList<>(List.of(type.getTypeParameters()));
        if (type.getGenericSuperclass() != null) types.add(type.getGenericSuperclass());
        Collections.addAll(types, type.getGenericInterfaces());
        for (Member member : ExportedApi.members(type)) {
            if (member instanceof Field field) types.add(field.getGenericType());
            if (member instanceof Method method) types.add(method.getGenericReturnType());
            if (member instanceof Executable executable) {
                Collections.addAll(types, executable.getTypeParameters());
                Collections.addAll(types, executable.getGenericParameterTypes());
                Collections.addAll(types, executable.getGenericExceptionTypes());
            }
        }
        return types;
    }

    /** Adds a type, and recursively its arguments and bounds. */
    private static void collect(Type type, Set<Type> found) {
        if (!found.add(type)) return;
        List<Type> parts = new ArrayList<>();
        switch (type) {
            case ParameterizedType generic -> {
                parts.add(generic.getRawType());
                if (generic.getOwnerType() != null) parts.add(generic.getOwnerType());
                Collections.addAll(parts, generic.getActualTypeArguments());
            }
            case WildcardType wildcard -> {
                Collections.addAll(parts, wildcard.getLowerBounds());
                Collections.addAll(parts, wildcard.getUpperBounds());
            }
            case TypeVariable<?> variable -> Collections.addAll(parts, variable.getBounds());
            case GenericArrayType array -> parts.add(array.getGenericComponentType());
            default -> {}
        }
        for (Type part : parts) collect(part, found);
    }

    private static Set<String> apiPackages() {
        return exportedPackages(modulesWithMessages());
    }

    private static List<Module> modulesWithMessages() {
        return Stream.concat(API_MODULES.stream(), Stream.of(MESSAGES_MODULE))
                .map(ApplicationApiIT::module)
                .toList();
    }

    /** Returns the packages of Quorate that these modules export to everyone. */
    private static Set<String> exportedPackages(Collection<Module> modules) {
        return modules.stream()
                .filter(module -> module.getName().startsWith(PREFIX))
                .flatMap(module -> module.getPackages().stream().filter(module::isExported))
                .collect(Collectors.toCollection(TreeSet::new));
    }

    private static Module module(String name) {
        return layer.findModule(name).orElseThrow();
    }

    private static String applicationOf(String required) {
        return "application." + required;
    }

    /** Writes a module that consists of one {@code requires} directive. */
    private static void writeApplication(Path parent, String required) throws IOException {
        String name = applicationOf(required);
        ModuleAttribute descriptor =
                ModuleAttribute.of(
                        ModuleDesc.of(name),
                        module ->
                                module.requires(ModuleDesc.of("java.base"), 0, null)
                                        .requires(ModuleDesc.of(required), 0, null));
        Path directory = Files.createDirectory(parent.resolve(name));
        Files.write(directory.resolve("module-info.class"), ClassFile.of().buildModule(descriptor));
    }

    private static Path jarOf(Class<?> type) {
        return Path.of(
                URI.create(type.getProtectionDomain().getCodeSource().getLocation().toString()));
    }
}
