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
 * no fault hooks, and the test fails if the mutated code changes.
 */
final class Mutant {
    private static final Path ENGINE = Path.of("../..");

    private final Method run;
    private final Object scenario;

    /**
     * A source edit.
     *
     * @param source the file, relative to the engine directory
     * @param original text that occurs exactly once in it
     * @param mutated the replacement
     */
    record Edit(String source, String original, String mutated) {
        private String text() throws IOException {
            String text = Files.readString(ENGINE.resolve(source));
            int offset = text.indexOf(original);
            if (offset < 0 || text.indexOf(original, offset + 1) >= 0) {
                throw new AssertionError(
                        "%s does not contain this text exactly once; update the mutation: %s"
                                .formatted(source, original));
            }
            return text.substring(0, offset) + mutated + text.substring(offset + original.length());
        }
    }

    Mutant(List<Edit> edits, Scenario scenario, Path scratch) throws IOException {
        for (Edit edit : edits) {
            compile(edit.source, edit.text(), scratch);
        }
        try {
            Loader loader = new Loader(scratch.resolve("classes"));
            Class<?> scenarios = loader.loadClass(Scenario.class.getName());
            this.scenario = scenarios.getField(scenario.name()).get(null);
            run =
                    loader.loadClass(Simulation.class.getName())
                            .getMethod("run", scenarios, long.class, long.class);
        } catch (ReflectiveOperationException e) {
            throw new AssertionError(e);
        }
    }

    private static void compile(String source, String text, Path scratch) throws IOException {
        Path file = scratch.resolve(Path.of(source).getFileName());
        Files.writeString(file, text);
        String path =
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
                                path,
                                "-d",
                                scratch.resolve("classes").toString(),
                                file.toString());
        if (status != 0) {
            throw new AssertionError("the mutated source does not compile");
        }
    }

    /** Runs one seed and returns the violation, or empty if there is none. */
    Optional<String> run(long seed, long events) {
        try {
            run.invoke(null, scenario, seed, events);
            return Optional.empty();
        } catch (InvocationTargetException e) {
            return Optional.of(String.valueOf(e.getCause().getMessage()));
        } catch (IllegalAccessException e) {
            throw new AssertionError(e);
        }
    }

    /** Loads its own copy of all engine classes, preferring the mutated ones. */
    private static final class Loader extends ClassLoader {
        private final Path mutatedClasses;

        private Loader(Path mutatedClasses) {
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
                byte[] bytes = bytes(name.replace('.', '/') + ".class", name);
                return defineClass(name, bytes, 0, bytes.length);
            }
        }

        private byte[] bytes(String file, String name) throws ClassNotFoundException {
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
