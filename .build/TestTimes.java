import java.io.IOException;
import java.nio.file.FileVisitResult;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.SimpleFileVisitor;
import java.nio.file.attribute.BasicFileAttributes;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/**
 * Where the time of the tests goes: {@code TestTimes DIR [SAMPLES]} reads the reports of Surefire
 * and Failsafe below DIR and prints the modules and the longest classes, with their seconds and how
 * much of these the processors did nothing.
 *
 * <p>SAMPLES has a line for each second or so, {@code MILLIS BUSY}: the time of day and the
 * milliseconds that all processors have worked until then. {@code .ci/run} writes it. Without it
 * nothing is said about waiting.
 */
public final class TestTimes {
    private static final int CLASSES_SHOWN = 40;
    private static final Pattern SUITE = Pattern.compile("<testsuite [^>]*?\\btime=\"([\\d.,]+)\"");
    private static final Pattern REPORT = Pattern.compile("TEST-.*?([^.]+)\\.xml");

    /** One class of tests, or a module, which is their sum. */
    private record Row(String module, String name, double seconds, double busySeconds) {
        Row plus(Row other) {
            return new Row(module, name, seconds + other.seconds, busySeconds + other.busySeconds);
        }
    }

    public static void main(String[] args) throws IOException {
        Path base = Path.of(args[0]);
        TreeMap<Long, Long> busy = args.length > 1 ? samples(Path.of(args[1])) : new TreeMap<>();
        List<Row> classes = new ArrayList<>();
        Files.walkFileTree(
                base,
                new SimpleFileVisitor<>() {
                    @Override
                    public FileVisitResult preVisitDirectory(Path dir, BasicFileAttributes of) {
                        // Projects that end-to-end tests build have reports of their own.
                        return dir.endsWith("target/members")
                                ? FileVisitResult.SKIP_SUBTREE
                                : FileVisitResult.CONTINUE;
                    }

                    @Override
                    public FileVisitResult visitFile(Path file, BasicFileAttributes of)
                            throws IOException {
                        Matcher name = REPORT.matcher(file.getFileName().toString());
                        if (name.matches()) {
                            // MODULE/target/surefire-reports/FILE, or failsafe-reports
                            String module = base.relativize(file).toString().split("/target/")[0];
                            classes.add(
                                    row(
                                            module,
                                            name.group(1),
                                            Files.readString(file),
                                            of.lastModifiedTime().toMillis(),
                                            busy));
                        }
                        return FileVisitResult.CONTINUE;
                    }
                });
        Map<String, Row> modules = new TreeMap<>();
        for (Row row : classes) {
            modules.merge(
                    row.module, new Row(row.module, "", row.seconds, row.busySeconds), Row::plus);
        }
        print("module", modules.values().stream().toList(), Integer.MAX_VALUE);
        System.out.println();
        print("class", classes, CLASSES_SHOWN);
    }

    private static Row row(
            String module, String name, String xml, long end, TreeMap<Long, Long> busy) {
        Matcher suite = SUITE.matcher(xml);
        if (!suite.find()) return new Row(module, name, 0, 0);
        double seconds = Double.parseDouble(suite.group(1).replace(",", ""));
        long start = end - (long) (seconds * 1000);
        return new Row(module, name, seconds, (worked(busy, end) - worked(busy, start)) / 1000);
    }

    /** Busy milliseconds until a time, between two samples in proportion. */
    private static double worked(TreeMap<Long, Long> busy, long time) {
        Map.Entry<Long, Long> before = busy.floorEntry(time);
        Map.Entry<Long, Long> after = busy.ceilingEntry(time);
        if (before == null || after == null) return 0;
        if (before.equals(after)) return before.getValue();
        double part = (double) (time - before.getKey()) / (after.getKey() - before.getKey());
        return before.getValue() + part * (after.getValue() - before.getValue());
    }

    private static TreeMap<Long, Long> samples(Path file) throws IOException {
        TreeMap<Long, Long> samples = new TreeMap<>();
        for (String line : Files.readAllLines(file)) {
            String[] parts = line.split(" ");
            if (parts.length == 2) samples.put(Long.parseLong(parts[0]), Long.parseLong(parts[1]));
        }
        return samples;
    }

    private static void print(String kind, List<Row> rows, int most) {
        System.out.printf("%-64s %8s %8s %8s%n", kind, "seconds", "of CPU", "waiting");
        int processors = Runtime.getRuntime().availableProcessors();
        rows.stream()
                .sorted(Comparator.comparingDouble(Row::seconds).reversed())
                .limit(most)
                .forEach(row ->
                        System.out.printf(
                                "%-64s %8.1f %8.1f %7.0f%%%n",
                                row.name.isEmpty() ? row.module : row.module + " " + row.name,
                                row.seconds,
                                row.busySeconds,
                                row.seconds == 0
                                        ? 0
                                        : 100
                                                * Math.max(
                                                        0,
                                                        1
                                                                - row.busySeconds
                                                                        / processors
                                                                        / row.seconds)));
    }
}
