package io.quorate.engine.simulator;

import io.quorate.engine.simulator.scenario.Scenario;

import java.io.ByteArrayOutputStream;
import java.io.File;
import java.io.IOException;
import java.io.InputStream;
import java.io.PrintWriter;
import java.io.UncheckedIOException;
import java.lang.reflect.InvocationTargetException;
import java.lang.reflect.Method;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Optional;
import java.util.spi.ToolProvider;
import java.util.stream.Stream;

/**
 * The engine with one injected bug. A source file is edited and compiled, and all engine classes
 * are loaded in a separate class loader together with the result. Production code therefore needs
 * no fault hooks. The test fails if the text to be replaced no longer occurs in the source.
 */
final class Mutant {
    private static final Path ENGINE_DIRECTORY = Path.of("../..");

    private final Method runMethod;
    private final Object scenario;

    /**
     * A source edit.
     *
     * @param source the file, relative to the engine directory
     * @param original text that occurs exactly once in it
     * @param mutated the replacement
     */
    record Edit(String source, String original, String mutated) {
        String mutatedSource() throws IOException {
            String text = Files.readString(ENGINE_DIRECTORY.resolve(source));
            int offset = text.indexOf(original);
            if (offset < 0 || text.indexOf(original, offset + 1) >= 0) {
                throw new AssertionError(
                        "%s does not contain this text exactly once; update the mutation: %s"
                                .formatted(source, original));
            }
            return text.substring(0, offset) + mutated + text.substring(offset + original.length());
        }
    }

    Mutant(List<Edit> edits, Scenario scenario, Path tempDir) throws IOException {
        for (Edit edit : edits) {
            compile(edit.source, edit.mutatedSource(), tempDir);
        }
        try {
            MutantClassLoader loader = new MutantClassLoader(tempDir.resolve("classes"));
            Class<?> scenarioClass = loader.loadClass(Scenario.class.getName());
            this.scenario = scenarioClass.getField(scenario.name()).get(null);
            runMethod =
                    loader.loadClass(Simulation.class.getName())
                            .getMethod("run", scenarioClass, long.class, long.class);
        } catch (ReflectiveOperationException e) {
            throw new AssertionError(e);
        }
    }

    private static void compile(String source, String text, Path tempDir) throws IOException {
        Path file = tempDir.resolve(Path.of(source).getFileName());
        Files.writeString(file, text);
        String classPath =
                Stream.of("java.class.path", "jdk.module.path")
                        .map(System::getProperty)
                        .filter(value -> value != null && !value.isEmpty())
                        .reduce((a, b) -> a + File.pathSeparator + b)
                        .orElseThrow();
        PrintWriter out = new PrintWriter(System.err, true);
        int status =
                ToolProvider.findFirst("javac")
                        .orElseThrow()
                        .run(
                                out,
                                out,
                                "-proc:none",
                                "-nowarn",
                                "-cp",
                                classPath,
                                "-d",
                                tempDir.resolve("classes").toString(),
                                file.toString());
        if (status != 0) {
            throw new AssertionError("the mutated source does not compile");
        }
    }

    /** Runs one seed and returns the violation, or empty if there is none. */
    Optional<String> run(long seed, long events) {
        try {
            runMethod.invoke(null, scenario, seed, events);
            return Optional.empty();
        } catch (InvocationTargetException e) {
            for (Throwable cause = e; cause != null; cause = cause.getCause()) {
                if (cause instanceof LinkageError) {
                    throw new AssertionError("the mutated classes do not link", cause);
                }
            }
            return Optional.of(String.valueOf(e.getCause().getMessage()));
        } catch (IllegalAccessException e) {
            throw new AssertionError(e);
        }
    }

    /** Loads its own copy of all engine classes, preferring the mutated ones. */
    private static final class MutantClassLoader extends ClassLoader {
        private final Path mutatedClasses;

        private MutantClassLoader(Path mutatedClasses) {
            super(Mutant.class.getClassLoader());
            this.mutatedClasses = mutatedClasses;
        }

        @Override
        protected Class<?> loadClass(String name, boolean resolve) throws ClassNotFoundException {
            synchronized (getClassLoadingLock(name)) {
                Class<?> loaded = findLoadedClass(name);
                if (loaded != null) {
                    return loaded;
                }
                if (!name.startsWith("io.quorate.")) {
                    return super.loadClass(name, resolve);
                }
                byte[] bytes = readClassBytes(name.replace('.', '/') + ".class", name);
                return defineClass(name, bytes, 0, bytes.length);
            }
        }

        private byte[] readClassBytes(String file, String name) throws ClassNotFoundException {
            try {
                Path mutatedClass = mutatedClasses.resolve(file);
                if (Files.exists(mutatedClass)) {
                    return Files.readAllBytes(mutatedClass);
                }
                try (InputStream in = getParent().getResourceAsStream(file)) {
                    if (in == null) {
                        throw new ClassNotFoundException(name);
                    }
                    ByteArrayOutputStream out = new ByteArrayOutputStream();
                    in.transferTo(out);
                    return out.toByteArray();
                }
            } catch (IOException e) {
                throw new UncheckedIOException(e);
            }
        }
    }
}
