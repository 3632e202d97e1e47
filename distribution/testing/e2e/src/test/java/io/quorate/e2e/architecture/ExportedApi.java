package io.quorate.e2e.architecture;

import static org.junit.jupiter.api.Assertions.assertEquals;

import java.io.IOException;
import java.lang.annotation.Annotation;
import java.lang.module.Configuration;
import java.lang.module.ModuleFinder;
import java.lang.module.ModuleReader;
import java.lang.module.ModuleReference;
import java.lang.reflect.AccessFlag;
import java.lang.reflect.AnnotatedElement;
import java.lang.reflect.Executable;
import java.lang.reflect.Field;
import java.lang.reflect.Member;
import java.lang.reflect.Type;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Arrays;
import java.util.Collection;
import java.util.List;
import java.util.Set;
import java.util.TreeSet;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/** Reads what modules export to everyone from their jars, and compares it with a baseline. */
final class ExportedApi {
    private static final String WRITE_PROPERTY = "quorate.write.baseline";
    private static final Set<String> OBJECT_METHODS = Set.of("equals", "hashCode", "toString");

    private ExportedApi() {}

    // ---- reading the jars

    /** Loads modules and their dependencies, apart from the class path of the tests. */
    static ModuleLayer load(ModuleFinder finder, Collection<String> modules) {
        ModuleLayer boot = ModuleLayer.boot();
        Configuration configuration =
                boot.configuration().resolve(finder, ModuleFinder.ofSystem(), modules);
        return boot.defineModulesWithOneLoader(configuration, ClassLoader.getPlatformClassLoader());
    }

    /** Returns the types that every module which reads this one can access. */
    static List<Class<?>> types(Module module) {
        ModuleReference reference =
                module.getLayer()
                        .configuration()
                        .findModule(module.getName())
                        .orElseThrow()
                        .reference();
        try (ModuleReader reader = reference.open();
                Stream<String> files = reader.list()) {
            return files.filter(file -> file.endsWith(".class") && !file.endsWith("-info.class"))
                    .map(file -> file.substring(0, file.length() - 6).replace('/', '.'))
                    .filter(name -> module.isExported(name.substring(0, name.lastIndexOf('.'))))
                    .<Class<?>>map(name -> Class.forName(module, name))
                    .filter(ExportedApi::isAccessible)
                    .toList();
        } catch (IOException e) {
            throw new AssertionError(e);
        }
    }

    /** Returns whether a type and all types that enclose it are public or protected. */
    static boolean isAccessible(Class<?> type) {
        if (type.isAnonymousClass() || type.isLocalClass()) return false;
        return isAccessible(type.accessFlags())
                && (type.getDeclaringClass() == null || isAccessible(type.getDeclaringClass()));
    }

    private static boolean isAccessible(Set<AccessFlag> flags) {
        return flags.contains(AccessFlag.PUBLIC) || flags.contains(AccessFlag.PROTECTED);
    }

    /** Returns the public and protected fields, constructors and methods that a type declares. */
    static List<Member> members(Class<?> type) {
        return Stream.<Member[]>of(
                        type.getDeclaredFields(),
                        type.getDeclaredConstructors(),
                        type.getDeclaredMethods())
                .flatMap(Arrays::stream)
                .filter(member -> isAccessible(member.accessFlags()) && !member.isSynthetic())
                .toList();
    }

    // ---- describing a type

    /**
     * Returns one line for each type and member that is not experimental. Each line begins with the
     * name of its type, so that sorting groups them.
     *
     * @param prefix the part of package names that the lines omit
     */
    static Set<String> signatures(Collection<Class<?>> types, String prefix) {
        Set<String> lines = new TreeSet<>();
        for (Class<?> type : types) {
            if (isExperimental(type)) continue;
            lines.add(line(type, declaration(type), prefix));
            for (Member member : members(type)) {
                if (OBJECT_METHODS.contains(member.getName())) continue;
                if (isExperimental((AnnotatedElement) member)) continue;
                lines.add(line(type, declaration(member), prefix));
            }
        }
        return lines;
    }

    private static String line(Class<?> type, String declaration, String prefix) {
        String name = type.getName();
        String text =
                declaration.replace(name + ".", "").replace(prefix, "").replace("java.lang.", "");
        return name.replace(prefix, "") + ": " + text;
    }

    private static String declaration(Class<?> type) {
        return type.toGenericString()
                + clause(" extends ", Stream.ofNullable(type.getGenericSuperclass()))
                + clause(" implements ", Arrays.stream(type.getGenericInterfaces()))
                + (type.isSealed()
                        ? clause(" permits ", Arrays.stream(type.getPermittedSubclasses()))
                        : "");
    }

    private static String declaration(Member member) {
        if (member instanceof Field field) return field.toGenericString();
        // Callers do not depend on this modifier.
        return ((Executable) member).toGenericString().replace(" synchronized ", " ");
    }

    private static String clause(String keyword, Stream<? extends Type> types) {
        String names = types.map(Type::getTypeName).collect(Collectors.joining(", "));
        return names.isEmpty() ? "" : keyword + names;
    }

    private static boolean isExperimental(AnnotatedElement element) {
        return Arrays.stream(element.getAnnotations()).anyMatch(ExportedApi::isExperimental)
                || element instanceof Class<?> type
                        && type.getDeclaringClass() != null
                        && isExperimental(type.getDeclaringClass());
    }

    /** Compares by name, because the annotation is loaded from the server's jars. */
    static boolean isExperimental(Annotation annotation) {
        return annotation.annotationType().getName().equals("io.quorate.spi.plugin.Experimental");
    }

    // ---- the baseline

    /**
     * Compares lines with a file in {@code src/test/resources}. With {@code
     * -Dquorate.write.baseline=true}, replaces the file first.
     *
     * @param rules explains in the failure message which changes are allowed
     */
    static void assertMatchesBaseline(String name, Set<String> lines, String rules)
            throws IOException {
        Path file = Path.of("src/test/resources", name);
        if (Boolean.getBoolean(WRITE_PROPERTY)) Files.write(file, new TreeSet<>(lines));
        Set<String> baseline = new TreeSet<>(Files.readAllLines(file));
        Stream<String> removed = baseline.stream().filter(line -> !lines.contains(line));
        Stream<String> added = lines.stream().filter(line -> !baseline.contains(line));
        assertEquals(
                "",
                Stream.concat(removed.map("\nremoved: "::concat), added.map("\nnew: "::concat))
                        .collect(Collectors.joining()),
                "%s If the change is intended, run this test with -D%s=true to update %s"
                        .formatted(rules, WRITE_PROPERTY, name));
    }
}
