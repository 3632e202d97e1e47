package io.quorate.spi.loader;

import static java.util.Map.entry;

import java.lang.module.ModuleFinder;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.ServiceConfigurationError;
import java.util.stream.Stream;

/** Explains why the classes of a plugin cannot be loaded or linked. Thread-safe. */
public final class LinkageErrors {
    /** Causes can form a cycle. */
    private static final int MAX_CAUSES = 32;

    /**
     * The JDK modules that a bundled runtime may lack, by the prefix of their exported packages. A
     * runtime has no record of the modules that it was linked without.
     */
    private static final Map<String, String> JDK_MODULES =
            Map.ofEntries(
                    entry("com.sun.java.accessibility.", "jdk.accessibility"),
                    entry("com.sun.jdi.", "jdk.jdi"),
                    entry("com.sun.nio.sctp.", "jdk.sctp"),
                    entry("com.sun.source.", "jdk.compiler"),
                    entry("com.sun.tools.attach.", "jdk.attach"),
                    entry("com.sun.tools.javac.", "jdk.compiler"),
                    entry("com.sun.tools.jconsole.", "jdk.jconsole"),
                    entry("javax.smartcardio.", "java.smartcardio"),
                    entry("jdk.dynalink.", "jdk.dynalink"),
                    entry("jdk.incubator.vector.", "jdk.incubator.vector"),
                    entry("jdk.javadoc.", "jdk.javadoc"),
                    entry("jdk.jshell.", "jdk.jshell"),
                    entry("jdk.management.jfr.", "jdk.management.jfr"),
                    entry("jdk.nio.mapmode.", "jdk.nio.mapmode"),
                    entry("jdk.security.jarsigner.", "jdk.jartool"),
                    entry("jdk.swing.interop.", "jdk.unsupported.desktop"),
                    entry("netscape.javascript.", "jdk.jsobject"),
                    entry("org.w3c.dom.css.", "jdk.xml.dom"),
                    entry("org.w3c.dom.html.", "jdk.xml.dom"),
                    entry("org.w3c.dom.stylesheets.", "jdk.xml.dom"),
                    entry("org.w3c.dom.xpath.", "jdk.xml.dom"));

    private LinkageErrors() {}

    /** Describes an exception and its root cause on one line. */
    public static String describe(Throwable thrown) {
        Throwable root = causes(thrown).getLast();
        String text = root == thrown ? thrown.toString() : thrown + ", caused by " + root;
        return text.strip().replaceAll("\\s*\\R\\s*", " ");
    }

    /**
     * Describes an exception on one line, followed by the next step.
     *
     * @param otherwise the next step if the cause is not a linkage error
     */
    public static String describeWithRemedy(Throwable thrown, String otherwise) {
        List<Throwable> causes = causes(thrown).reversed();
        if (causes.getFirst() instanceof MissingJdkModuleException e) {
            return String.valueOf(e.getMessage());
        }
        if (isProviderMissing(thrown)) return describe(thrown) + "; " + otherwise;
        return describe(thrown)
                + "; "
                + causes.stream()
                        .flatMap(cause -> remedy(cause).stream())
                        .findFirst()
                        .orElse(otherwise);
    }

    /** JDK 27 gives this error the same cause as one for a missing library. */
    private static boolean isProviderMissing(Throwable thrown) {
        return thrown instanceof ServiceConfigurationError
                && thrown.getCause() instanceof ClassNotFoundException
                && String.valueOf(thrown.getMessage()).endsWith(" not found");
    }

    private static List<Throwable> causes(Throwable thrown) {
        return Stream.iterate(thrown, Objects::nonNull, Throwable::getCause)
                .limit(MAX_CAUSES)
                .toList();
    }

    private static Optional<String> remedy(Throwable cause) {
        return Optional.ofNullable(
                switch (cause) {
                    case ClassNotFoundException _, NoClassDefFoundError _ ->
                            "add the jar with that class to the plugin, which must bundle all its runtime dependencies";
                    case UnsupportedClassVersionError _ ->
                            "compile the plugin for Java %d, or set JAVA_HOME to a newer JDK"
                                    .formatted(Runtime.version().feature());
                    case UnsatisfiedLinkError _ ->
                            "provide the native library for %s on %s, and check that java.io.tmpdir is not mounted noexec"
                                    .formatted(
                                            System.getProperty("os.name"),
                                            System.getProperty("os.arch"));
                    case IncompatibleClassChangeError _, VerifyError _ ->
                            "bundle the library versions that the plugin was compiled against, and compile it against this server's SPI";
                    default -> null;
                });
    }

    /** Returns the JDK module of a class if this JVM does not have that module. */
    static Optional<String> absentJdkModuleOf(String className) {
        return JDK_MODULES.entrySet().stream()
                .filter(entry -> className.startsWith(entry.getKey()))
                .map(Map.Entry::getValue)
                .filter(module -> ModuleLayer.boot().findModule(module).isEmpty())
                .findAny();
    }

    static String missingJdkModule(String module) {
        String problem =
                ModuleFinder.ofSystem().find(module).isPresent()
                        ? "is not enabled; add --add-modules=%s to QUORATE_JAVA_OPTS"
                        : "this Java runtime lacks; add \"jdk-modules: [%s]\" to the recipe of quorate-pack, or run the tarball with JAVA_HOME set to a full JDK";
        return "the JDK module " + module + ", which " + problem.formatted(module);
    }

    static final class MissingJdkModuleException extends ClassNotFoundException {
        private static final long serialVersionUID = 1;

        MissingJdkModuleException(String className, String module) {
            super(className + " needs " + missingJdkModule(module));
        }
    }
}
