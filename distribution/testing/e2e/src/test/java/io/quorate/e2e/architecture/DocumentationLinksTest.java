package io.quorate.e2e.architecture;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Stream;

/** Checks relative Markdown links, and the documentation paths that source files cite. */
final class DocumentationLinksTest {
    private static final Path REPOSITORY = Path.of(System.getProperty("quorate.base", ""));
    private static final Pattern SKIPPED_DIRECTORY = Pattern.compile("target|\\.git|.*\\.etcd");
    private static final Pattern SOURCE_FILE =
            Pattern.compile("[^.]+|.*\\.(md|java|xml|yml|sh|js|conf|service|session)");
    private static final Pattern CODE_BLOCK = Pattern.compile("(?ms)^ *```.*?^ *```$");
    private static final Pattern INLINE_CODE = Pattern.compile("`[^`\n]*`");
    private static final Pattern RELATIVE_LINK = Pattern.compile("]\\((?![a-z]+:)([^)\\s]+)\\)");
    private static final Pattern HEADING = Pattern.compile("(?m)^#+ (.*)$");
    private static final Pattern CITATION =
            Pattern.compile("(?<![\\w/])(?:\\.\\./)*(docs/[\\w./#-]*\\w)");

    /** An ADR can be cited by its directory and number, without the rest of its file name. */
    private static final Pattern ADR_NUMBER = Pattern.compile("\\d{4}");

    @Test
    void allLinksAndCitedPathsInTheRepositoryResolve() throws IOException {
        assertTrue(sourceFiles(REPOSITORY).contains(REPOSITORY.resolve("docs/README.md")));
        assertEquals(List.of(), brokenReferences(REPOSITORY));
    }

    @Test
    void missingFilesAndAnchorsAreReported(@TempDir Path root) throws IOException {
        Path docs = Files.createDirectory(root.resolve("docs"));
        Files.writeString(
                docs.resolve("a.md"),
                """
                # The `--cors` flag
                [valid](a.md#the---cors-flag) [external](https://example.com/b.md) `[code](b.md)`
                [missing file](b.md) [missing anchor](#comment)
                ```sh
                # comment
                ```
                """);
        // The name is concatenated so that this file does not cite a missing page itself.
        String missingPage = "docs" + "/c.md";
        Files.writeString(root.resolve("A.java"), "// See " + missingPage + ".");

        assertEquals(
                List.of("A.java: " + missingPage, "a.md: b.md", "a.md: #comment"),
                brokenReferences(root).stream()
                        .map(line -> line.replaceFirst("^docs.", ""))
                        .toList());
    }

    private static List<String> brokenReferences(Path root) throws IOException {
        List<String> broken = new ArrayList<>();
        for (Path file : sourceFiles(root)) {
            String text = readText(file);
            if (file.toString().endsWith(".md")) {
                String prose = INLINE_CODE.matcher(withoutCodeBlocks(text)).replaceAll("");
                for (Matcher link = RELATIVE_LINK.matcher(prose); link.find(); ) {
                    String target = link.group(1);
                    String path = target.startsWith("#") ? file.getFileName() + target : target;
                    if (!resolves(file.getParent(), path)) {
                        broken.add(root.relativize(file) + ": " + target);
                    }
                }
            }
            for (Matcher citation = CITATION.matcher(text); citation.find(); ) {
                if (!resolves(root, citation.group(1))) {
                    broken.add(root.relativize(file) + ": " + citation.group(1));
                }
            }
        }
        return broken;
    }

    private static boolean resolves(Path base, String reference) throws IOException {
        String[] pathAndAnchor = reference.split("#", 2);
        Path target = base.resolve(pathAndAnchor[0]);
        String name = target.getFileName().toString();
        if (ADR_NUMBER.matcher(name).matches() && Files.isDirectory(target.getParent())) {
            return listSorted(target.getParent()).stream()
                    .anyMatch(file -> file.getFileName().toString().startsWith(name + "-"));
        }
        if (!Files.exists(target)) return false;
        if (pathAndAnchor.length == 1 || !name.endsWith(".md")) return true;
        return HEADING.matcher(withoutCodeBlocks(readText(target)))
                .results()
                .anyMatch(heading -> anchor(heading.group(1)).equals(pathAndAnchor[1]));
    }

    /** Returns the anchor that GitHub generates for an ASCII heading. */
    private static String anchor(String heading) {
        return heading.toLowerCase(Locale.ROOT).replaceAll("[^\\w -]", "").replace(' ', '-');
    }

    private static String withoutCodeBlocks(String markdown) {
        return CODE_BLOCK.matcher(markdown).replaceAll("");
    }

    private static List<Path> sourceFiles(Path directory) throws IOException {
        List<Path> files = new ArrayList<>();
        for (Path entry : listSorted(directory)) {
            String name = entry.getFileName().toString();
            if (Files.isDirectory(entry)) {
                if (!SKIPPED_DIRECTORY.matcher(name).matches()) files.addAll(sourceFiles(entry));
            } else if (SOURCE_FILE.matcher(name).matches()) {
                files.add(entry);
            }
        }
        return files;
    }

    private static List<Path> listSorted(Path directory) throws IOException {
        try (Stream<Path> entries = Files.list(directory)) {
            return entries.sorted().toList();
        }
    }

    /**
     * Reads a file as UTF-8. Malformed input is replaced, because a file without an extension can
     * be binary.
     */
    private static String readText(Path file) throws IOException {
        return new String(Files.readAllBytes(file), StandardCharsets.UTF_8);
    }
}
