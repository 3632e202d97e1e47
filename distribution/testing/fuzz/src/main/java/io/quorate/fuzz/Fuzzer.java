package io.quorate.fuzz;

import java.io.IOException;
import java.lang.reflect.Method;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Comparator;
import java.util.List;
import java.util.regex.MatchResult;
import java.util.regex.Pattern;
import java.util.stream.Stream;

/**
 * Fuzzes the targets of the module in the working directory, each in a separate JVM. The class path
 * must be the module's test class path plus Jazzer; {@code distribution/testing/fuzz/fuzz} sets it
 * up.
 */
public final class Fuzzer {
    private static final String SANITIZERS = "com.code_intelligence.jazzer.sanitizers.";

    /**
     * Classes that are not instrumented, because tracing the comparisons behind "did you mean"
     * hints would take most of a target's time.
     */
    private static final String EDIT_DISTANCE_CLASSES = "io.quorate.spi.plugin.ClosestMatch";

    private static final Pattern EXECUTIONS = Pattern.compile("executed_units: (\\d+)");
    private static final Pattern COVERAGE = Pattern.compile(" cov: (\\d+)");

    private final Method target;
    private final Path corpusFile;
    private final Path directory;
    private final Path inputsDirectory;
    private final Path findingsDirectory;

    /**
     * @param directory receives the logs, the findings and the full corpus, which later runs reuse
     */
    Fuzzer(Method target, Path corpusFile, Path directory) {
        this.target = target;
        this.corpusFile = corpusFile;
        this.directory = directory;
        this.inputsDirectory = directory.resolve("inputs");
        this.findingsDirectory = directory.resolve("findings");
    }

    /**
     * Runs the matching targets, and exits with status 1 if any of them fails.
     *
     * @param args seconds per target; {@code none}, {@code save} or {@code minimize}; a regular
     *     expression that is searched for in {@code CLASS.METHOD}
     */
    public static void main(String[] args) throws Exception {
        boolean passed = true;
        for (Method target : findTargets(Pattern.compile(args[2]))) {
            Path directory = Path.of("target", "fuzz", FuzzHarness.targetName(target));
            var fuzzer = new Fuzzer(target, FuzzHarness.corpusFile(target), directory);
            if (!fuzzer.fuzz("-max_total_time=" + Integer.parseInt(args[0]))) passed = false;
            else if (!args[1].equals("none")) fuzzer.saveCorpus(args[1].equals("minimize"));
        }
        System.exit(passed ? 0 : 1);
    }

    private static List<Method> findTargets(Pattern filter) throws Exception {
        Path classesDirectory = Path.of("target", "test-classes");
        List<Method> targets = new ArrayList<>();
        try (Stream<Path> files = Files.walk(classesDirectory)) {
            for (Path file : files.filter(f -> f.toString().endsWith("FuzzTest.class")).toList()) {
                String name = classesDirectory.relativize(file).toString().replace(".class", "");
                Class<?> type =
                        ClassLoader.getSystemClassLoader().loadClass(name.replace('/', '.'));
                Arrays.stream(type.getDeclaredMethods())
                        .filter(method -> method.isAnnotationPresent(FuzzTarget.class))
                        .filter(method -> filter.matcher(FuzzHarness.targetName(method)).find())
                        .forEach(targets::add);
            }
        }
        targets.sort(Comparator.comparing(FuzzHarness::targetName));
        return targets;
    }

    /**
     * Fuzzes the target until the given libFuzzer limit is reached, prints a summary, and returns
     * whether every input passed.
     */
    boolean fuzz(String limitFlag) throws IOException, InterruptedException {
        Files.createDirectories(inputsDirectory);
        for (Path staleFile : listFiles(Files.createDirectories(findingsDirectory))) {
            Files.delete(staleFile);
        }
        List<byte[]> initialInputs = FuzzHarness.of(target).seeds();
        Corpus.read(corpusFile).forEach(entry -> initialInputs.add(entry.input()));
        int maxLength = target.getAnnotation(FuzzTarget.class).maxLength();
        for (int i = 0; i < initialInputs.size(); i++) {
            Files.write(inputsDirectory.resolve("initial-" + i), initialInputs.get(i));
            maxLength = Math.max(maxLength, initialInputs.get(i).length);
        }
        Path log = directory.resolve("fuzz.log");
        int exitCode =
                runJazzer(
                        log,
                        limitFlag,
                        "--keep_going=10",
                        "-max_len=" + maxLength,
                        "-len_control=20",
                        "-print_final_stats=1",
                        inputsDirectory.toString());
        String output = Files.readString(log, StandardCharsets.ISO_8859_1);
        List<Path> findingFiles = listFiles(findingsDirectory);
        System.out.printf(
                "%s: %s executions, %s edges, %d findings%n",
                FuzzHarness.targetName(target),
                lastMatch(EXECUTIONS, output),
                lastMatch(COVERAGE, output),
                findingFiles.size());
        for (Path file : findingFiles) {
            Path corpusLineFile = file.resolveSibling(file.getFileName() + ".txt");
            Files.writeString(
                    corpusLineFile, new Corpus.Entry(Files.readAllBytes(file), "").toLine() + "\n");
        }
        if (exitCode == 0 && findingFiles.isEmpty()) return true;
        System.out.println("  failed; see " + log.toAbsolutePath());
        return false;
    }

    /** Saves a sample of the full corpus, or of its minimized form. */
    private void saveCorpus(boolean minimize) throws IOException, InterruptedException {
        if (!target.getAnnotation(FuzzTarget.class).saveGeneratedInputs()) {
            Corpus.save(corpusFile, FuzzHarness.of(target).seeds());
            return;
        }
        List<byte[]> retainedInputs = new ArrayList<>();
        for (Path file : listFiles(minimize ? minimize() : inputsDirectory)) {
            retainedInputs.add(Files.readAllBytes(file));
        }
        Corpus.save(corpusFile, retainedInputs);
    }

    /**
     * Returns a directory with a minimal set of inputs that covers the same edges as the full
     * corpus.
     */
    private Path minimize() throws IOException, InterruptedException {
        Path minimalDirectory = Files.createDirectories(directory.resolve("minimal"));
        for (Path staleFile : listFiles(minimalDirectory)) Files.delete(staleFile);
        Path log = directory.resolve("merge.log");
        int exitCode =
                runJazzer(
                        log,
                        "-merge=1",
                        "-use_counters=0",
                        minimalDirectory.toString(),
                        inputsDirectory.toString());
        if (exitCode != 0 || listFiles(minimalDirectory).isEmpty()) {
            throw new IOException("minimization failed; see " + log.toAbsolutePath());
        }
        return minimalDirectory;
    }

    private int runJazzer(Path log, String... arguments) throws IOException, InterruptedException {
        List<String> command = new ArrayList<>();
        command.add(Path.of(System.getProperty("java.home"), "bin", "java").toString());
        command.addAll(
                List.of(
                        // A small stack and heap expose unbounded recursion and allocation early.
                        "-Xss256k",
                        "-Xmx512m",
                        "-XX:+UseSerialGC",
                        "-XX:TieredStopAtLevel=1",
                        "-XX:-OmitStackTraceInFastThrow",
                        "-XX:+EnableDynamicAgentLoading",
                        "--enable-native-access=ALL-UNNAMED",
                        "--sun-misc-unsafe-memory-access=allow",
                        "-Djdk.attach.allowAttachSelf=true",
                        "-Djava.util.logging.config.file=/dev/null",
                        "-ea",
                        "-cp",
                        System.getProperty("java.class.path"),
                        "com.code_intelligence.jazzer.Jazzer",
                        "--target_class=" + JazzerEntryPoint.class.getName(),
                        // Separated by a slash, not a space, because libFuzzer passes the arguments
                        // through a shell when it merges.
                        "--target_args="
                                + target.getDeclaringClass().getName()
                                + "/"
                                + target.getName(),
                        // Targets may connect to loopback sockets of their own.
                        "--disabled_hooks=" + SANITIZERS + "ServerSideRequestForgery",
                        "--instrumentation_includes=io.quorate.**",
                        "--custom_hook_includes=io.quorate.**",
                        "--instrumentation_excludes=" + EDIT_DISTANCE_CLASSES,
                        "--custom_hook_excludes=" + EDIT_DISTANCE_CLASSES,
                        "--reproducer_path=" + directory,
                        "-artifact_prefix=" + findingsDirectory + "/",
                        "-timeout=20",
                        "-report_slow_units=20"));
        command.addAll(List.of(arguments));
        var builder = new ProcessBuilder(command);
        return builder.redirectErrorStream(true).redirectOutput(log.toFile()).start().waitFor();
    }

    private static String lastMatch(Pattern pattern, String log) {
        List<MatchResult> matches = pattern.matcher(log).results().toList();
        return matches.isEmpty() ? "?" : matches.getLast().group(1);
    }

    private static List<Path> listFiles(Path directory) throws IOException {
        try (Stream<Path> files = Files.list(directory)) {
            return files.sorted().toList();
        }
    }
}
