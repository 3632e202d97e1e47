package io.quorate.api.common;

import static org.junit.jupiter.api.Assertions.assertThrows;

import org.junit.jupiter.api.Test;

class JsonNestingTest {
    private static void readArray(JsonReader json) {
        for (boolean more = json.beginArray(); more; more = json.moreElements()) readArray(json);
    }

    @Test
    void nestingBeyondTheLimitIsRejected() {
        var json = new JsonReader("[".repeat(5000) + "]".repeat(5000));
        for (int depth = 0; depth < 4096; depth++) json.beginArray();
        assertThrows(IllegalArgumentException.class, json::beginArray);
    }

    @Test
    void siblingsDoNotCountAsNesting() {
        readArray(new JsonReader("[" + "[[]],".repeat(5000) + "[]]"));
    }
}
