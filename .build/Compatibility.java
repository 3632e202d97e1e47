import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Stream;

/**
 * Checks the feature tags of the tests against the list of etcd's features in {@code
 * .build/features.tsv}, and writes the report {@code target/compatibility.md}. The argument is the
 * top directory of the repository.
 *
 * <p>Exits with status 1 if a test references an unknown ID, if feature tags are on a class or too
 * many are on one method, or if a feature has neither a test nor a reason for being out of scope.
 */
public final class Compatibility {
    private static final Pattern FEATURE_ID = Pattern.compile("[A-Z][A-Z0-9]-\\d+|T\\d+");
    private static final Pattern TAG = Pattern.compile("@Tag\\(\\s*\"([^\"]+)\"\\s*\\)");
    private static final Pattern TYPE_DECLARATION = Pattern.compile("\\b(class|interface) ");
    private static final List<String> TIER_TAGS = List.of("ci", "nightly", "scaled", "timing");
    private static final int MAX_TAGS_PER_METHOD = 12;
    private static final Pattern SESSION_TAG =
            Pattern.compile("^# covers: (.*)$", Pattern.MULTILINE);

    /** Matches the ID in the first column of a test table. IDs in parentheses do not count. */
    private static final Pattern TABLE_ROW =
            Pattern.compile("^([A-Z][A-Z0-9]-\\d+)\t", Pattern.MULTILINE);

    private static final String HEADER =
            """
            # Compatibility with etcd

            This report lists etcd's features and behaviors, and the tests that cover each of them.
            Of %d items, %d are tested and %d are out of scope.

            An item counts as tested if at least one test is tagged with its ID. The test may cover
            only part of the item, or verify a documented difference from etcd.
            """;

    /** The {@code exclusionReason} is empty unless the feature is deliberately unsupported. */
    private record Feature(String section, String id, String title, String exclusionReason) {}

    public static void main(String[] args) throws IOException {
        Path base = Path.of(args[0]);
        Map<String, Feature> features = readFeatures(base.resolve(".build/features.tsv"));
        List<Path> testFiles = testFiles(base);
        List<String> misplaced = new ArrayList<>();
        for (Path file : testFiles) misplaced.addAll(misplacedTags(file));
        for (Path file : testFiles) misplaced.addAll(invalidTierTags(file));
        if (!misplaced.isEmpty()) {
            misplaced.forEach(System.err::println);
            System.exit(1);
        }
        Map<String, TreeSet<String>> tests = testsByFeature(testFiles);
        List<String> unknown =
                tests.keySet().stream().filter(id -> !features.containsKey(id)).toList();
        if (!unknown.isEmpty()) {
            System.err.println("test IDs missing from .build/features.tsv: " + unknown);
            System.exit(1);
        }
        List<String> untested =
                features.values().stream()
                        .filter(feature -> feature.exclusionReason().isEmpty())
                        .map(Feature::id)
                        .filter(id -> !tests.containsKey(id))
                        .toList();
        if (!untested.isEmpty()) {
            System.err.println("add a test, or a reason in features.tsv, for: " + untested);
            System.exit(1);
        }
        Path directory = Files.createDirectories(base.resolve("target"));
        Files.writeString(directory.resolve("compatibility.md"), render(features, tests));
    }

    private static Map<String, Feature> readFeatures(Path file) throws IOException {
        Map<String, Feature> features = new LinkedHashMap<>();
        String section = "";
        for (String line : Files.readAllLines(file)) {
            if (line.startsWith("## ")) section = line.substring(3);
            if (line.startsWith("#")) continue;
            String[] cells = line.split("\t", -1);
            features.put(cells[0], new Feature(section, cells[0], cells[1], cells[2]));
        }
        return features;
    }

    private static List<Path> testFiles(Path base) throws IOException {
        List<Path> testFiles = new ArrayList<>();
        for (String root :
                List.of(
                        "api",
                        "spi",
                        "engine",
                        "backends",
                        "transports",
                        "discovery",
                        "distribution")) {
            try (Stream<Path> files = Files.walk(base.resolve(root))) {
                files.filter(Compatibility::isTest).forEach(testFiles::add);
            }
        }
        return testFiles;
    }

    /** Returns an error for each tag that would silently run a test in the wrong way. */
    private static List<String> invalidTierTags(Path file) throws IOException {
        List<String> tags =
                TAG.matcher(Files.readString(file)).results().map(tag -> tag.group(1)).toList();
        List<String> errors = new ArrayList<>();
        for (String tag : tags) {
            if (TIER_TAGS.contains(tag) || FEATURE_ID.matcher(tag).matches()) continue;
            errors.add(
                    "%s: unknown tag \"%s\"; use a feature ID or one of %s"
                            .formatted(file, tag, TIER_TAGS));
        }
        boolean runsAlone =
                file.toString().contains("distribution/testing/e2e/")
                        && (tags.contains("ci") || tags.contains("nightly"));
        if (tags.contains("timing") && !runsAlone) {
            errors.add(
                    file
                            + ": use the tag timing only in the end-to-end module, with ci or nightly");
        }
        return errors;
    }

    /**
     * Returns an error for each class with feature tags and each method with too many, because such
     * tags cannot be traced to specific assertions. Relies on the formatter, which puts each
     * annotation on its own line, indented like the declaration.
     */
    private static List<String> misplacedTags(Path file) throws IOException {
        List<String> errors = new ArrayList<>();
        List<String> lines = Files.readAllLines(file);
        int tagCount = 0;
        int indent = 0;
        for (int i = 0; i < lines.size(); i++) {
            String line = lines.get(i);
            String code = line.stripLeading();
            Matcher tag = TAG.matcher(code);
            if (tag.lookingAt() && FEATURE_ID.matcher(tag.group(1)).matches()) {
                tagCount++;
                indent = line.length() - code.length();
            } else if (tagCount > 0 && line.matches(" {" + indent + "}[\\w<].*")) {
                String location = file + ":" + (i + 1) + ": ";
                if (TYPE_DECLARATION.matcher(code).find()) {
                    errors.add(location + "move the feature tags to the methods that cover them");
                } else if (tagCount > MAX_TAGS_PER_METHOD) {
                    errors.add(
                            "%s%d feature tags exceed the limit of %d; tag focused tests instead"
                                    .formatted(location, tagCount, MAX_TAGS_PER_METHOD));
                }
                tagCount = 0;
            }
        }
        return errors;
    }

    /** Maps each feature ID to the names of the tests that reference it. */
    private static Map<String, TreeSet<String>> testsByFeature(List<Path> testFiles)
            throws IOException {
        Map<String, TreeSet<String>> tests = new TreeMap<>();
        for (Path file : testFiles) {
            String source = Files.readString(file);
            String name = file.getFileName().toString().replaceAll("\\.(java|session)$", "");
            List<String> ids = new ArrayList<>();
            Matcher tags = TAG.matcher(source);
            while (tags.find()) ids.add(tags.group(1));
            Matcher lines = SESSION_TAG.matcher(source);
            Matcher cells = TABLE_ROW.matcher(source);
            while (name.endsWith(".tsv") && cells.find()) ids.add(cells.group(1));
            while (lines.find()) ids.addAll(List.of(lines.group(1).strip().split("[ ,]+")));
            for (String id : ids) {
                if (FEATURE_ID.matcher(id).matches()) {
                    tests.computeIfAbsent(id, key -> new TreeSet<>()).add(name);
                }
            }
        }
        return tests;
    }

    private static boolean isTest(Path file) {
        String path = file.toString();
        boolean source = path.matches(".*\\.(java|session|tsv)");
        boolean test = path.contains("/src/test/") || path.contains("/spi/storage/tck/");
        return source && test && !path.contains("/target/");
    }

    private static String render(
            Map<String, Feature> features, Map<String, TreeSet<String>> tests) {
        StringBuilder tables = new StringBuilder();
        int excluded = 0;
        String section = "";
        for (Feature feature : features.values()) {
            if (!feature.section().equals(section)) {
                section = feature.section();
                tables.append("\n## " + section + "\n\n| ID | Feature | Tests |\n|---|---|---|\n");
            }
            String status = "Not tested";
            if (tests.containsKey(feature.id())) {
                status = String.join(", ", tests.get(feature.id()));
            } else if (!feature.exclusionReason().isEmpty()) {
                status = "Out of scope: " + feature.exclusionReason();
                excluded++;
            }
            String title = feature.title().replaceAll("[|<*]", "\\\\$0");
            tables.append("| " + feature.id() + " | " + title + " | " + status + " |\n");
        }
        return HEADER.formatted(features.size(), tests.size(), excluded) + tables;
    }
}
