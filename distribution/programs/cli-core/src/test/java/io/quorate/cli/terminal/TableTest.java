package io.quorate.cli.terminal;

import static org.junit.jupiter.api.Assertions.assertEquals;

import io.quorate.api.common.Latin1Strings;

import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

import java.util.List;

final class TableTest {
    @Test
    @Tag("CT-07")
    void headingsAreCenteredAndValuesRightAligned() {
        List<List<String>> rows =
                List.of(
                        List.of("127.0.0.1:2379", "3063531522"),
                        List.of(Latin1Strings.encodeUtf8("häll"), "1"));
        assertEquals(
                """
                ┌────────────────┬───────────────┐
                │    ENDPOINT    │ HASH REVISION │
                ├────────────────┼───────────────┤
                │ 127.0.0.1:2379 │    3063531522 │
                │           häll │             1 │
                └────────────────┴───────────────┘
                """,
                Latin1Strings.decodeUtf8(
                        new Table(List.of("endpoint", "hash_revision"), rows).render()));
    }

    @Test
    @Tag("CT-07")
    void emptyTableShowsOnlyHeadings() {
        assertEquals(
                """
                ┌────┐
                │ ID │
                └────┘
                """,
                Latin1Strings.decodeUtf8(new Table(List.of("id"), List.of()).render()));
    }
}
