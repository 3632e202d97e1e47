package io.quorate.e2e.framework;

import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertNull;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.regex.MatchResult;
import java.util.regex.Pattern;

/**
 * The {@code sh} code blocks of a page in {@code docs/operations}, by section. A section ends at
 * the next heading of any level. {@link ServiceHost} runs the blocks.
 */
public final class Runbook {
    private static final Path PAGES = Path.of("../../../docs/operations");

    /** Matches a code block or a heading, so that a shell comment is not taken for a heading. */
    private static final Pattern ELEMENT =
            Pattern.compile(
                    "(?ms)^ *```(?<language>\\w*)\\n(?<code>.*?)^ *```$|^#+ (?<heading>.*?)$");

    private final String page;
    private final Map<String, List<String>> blocksByHeading = new LinkedHashMap<>();

    /** Reads the page with this file name. */
    public Runbook(String page) {
        this(page, "sh");
    }

    /** Reads the blocks of another language, such as {@code yaml}. */
    public Runbook(String page, String language) {
        this.page = page;
        List<String> blocks = new ArrayList<>();
        for (MatchResult element : ELEMENT.matcher(read(page)).results().toList()) {
            String heading = element.group("heading");
            if (heading != null) {
                blocks = new ArrayList<>();
                assertNull(blocksByHeading.put(heading, blocks), () -> "two sections " + heading);
            } else if (element.group("language").equals(language)) {
                // Here-documents do not work with the indentation of a list item.
                blocks.add(element.group("code").stripTrailing().stripIndent() + "\n");
            }
        }
    }

    /** Returns the blocks of a section in order, and fails if there are none. */
    public List<String> blocks(String heading) {
        List<String> blocks = blocksByHeading.getOrDefault(heading, List.of());
        assertFalse(blocks.isEmpty(), () -> page + " has no commands under " + heading);
        return List.copyOf(blocks);
    }

    /** Returns the headings of the sections with commands, to check that a test runs them all. */
    public List<String> sectionsWithCommands() {
        return blocksByHeading.keySet().stream()
                .filter(heading -> !blocksByHeading.get(heading).isEmpty())
                .toList();
    }

    private static String read(String page) {
        try {
            return Files.readString(PAGES.resolve(page));
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }
}
