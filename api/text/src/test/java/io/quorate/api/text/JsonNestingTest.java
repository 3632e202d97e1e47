package io.quorate.api.text;

import static org.junit.jupiter.api.Assertions.assertThrows;

import org.junit.jupiter.api.Test;

class JsonNestingTest {
    private static void readArray(JsonReader json) {
        for (boolean more = json.beginArray(); more; more = json.moreElements()) readArray(json);
    }

    @Test
    void recursiveCallerIsStoppedAtTheNestingLimit() {
        readArray(new JsonReader("[".repeat(4000) + "]".repeat(4000)));
        var tooDeep = new JsonReader("[".repeat(5000) + "]".repeat(5000));
        assertThrows(IllegalArgumentException.class, () -> readArray(tooDeep));
    }

    @Test
    void siblingsDoNotCountAsNesting() {
        readArray(new JsonReader("[" + "[[]],".repeat(5000) + "[]]"));
    }
}
