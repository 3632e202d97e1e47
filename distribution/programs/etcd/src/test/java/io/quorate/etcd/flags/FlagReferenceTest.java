package io.quorate.etcd.flags;

import static org.junit.jupiter.api.Assertions.assertEquals;

import io.quorate.etcd.flags.ServerFlag.Section;

import org.junit.jupiter.api.Test;

import java.io.IOException;
import java.nio.file.Path;

/**
 * Checks that the tables in {@code docs/reference/flags.md} match the flag definitions. After
 * changing a flag, regenerate them with {@code -Dquorate.write.docs=true}.
 */
class FlagReferenceTest {
    private static final String BEGIN_MARKER = "<!-- flags: made from the table in the code -->\n";
    private static final String END_MARKER = "<!-- end of flags -->\n";

    @Test
    void referencePageMatchesFlagTable() throws IOException {
        Path referencePage = findReferencePage();
        String text = java.nio.file.Files.readString(referencePage);
        int begin = text.indexOf(BEGIN_MARKER) + BEGIN_MARKER.length();
        int end = text.indexOf(END_MARKER);
        String expected = text.substring(0, begin) + renderTables() + text.substring(end);
        if (Boolean.getBoolean("quorate.write.docs")) {
            java.nio.file.Files.writeString(referencePage, expected);
            return;
        }
        assertEquals(expected, text, "run this test with -Dquorate.write.docs=true");
    }

    private static String renderTables() {
        StringBuilder text = new StringBuilder();
        for (Section section : Section.values()) {
            text.append("\n### ").append(section.title).append("\n\n");
            text.append("| Flag | Default | Type | Support | Description |\n");
            text.append("|---|---|---|---|---|\n");
            for (ServerFlag flag : ServerFlags.ALL) {
                if (flag.section() == section) appendRow(text, flag);
            }
        }
        return text.append('\n').toString();
    }

    private static void appendRow(StringBuilder text, ServerFlag flag) {
        String defaultValue =
                flag.displayedDefault().isEmpty() ? "" : "`" + flag.displayedDefault() + "`";
        text.append("| `--").append(flag.name()).append("` | ").append(defaultValue).append(" | ");
        text.append(flag.type().description)
                .append(" | ")
                .append(flag.support().title)
                .append(" | ");
        text.append(flag.help());
        if (!flag.note().isEmpty()) text.append(' ').append(flag.note());
        text.append(" |\n");
    }

    private static Path findReferencePage() {
        Path directory = Path.of("").toAbsolutePath();
        while (!java.nio.file.Files.exists(directory.resolve("docs/reference/flags.md"))) {
            directory = directory.getParent();
        }
        return directory.resolve("docs/reference/flags.md");
    }
}
