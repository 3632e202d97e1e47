package io.quorate.engine.console;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.quorate.fuzz.FuzzTarget;

import java.util.List;

/** Fuzz target for the JSON bodies of the console's queries. */
class ArgumentsFuzzTest {
    @FuzzTarget(rejects = Refusal.class)
    void query(byte[] input) {
        Arguments arguments = Arguments.parse(new String(input, UTF_8));
        arguments.rest();
        arguments.number("limit");
        arguments.flag("values");
    }

    static List<String> querySeeds() {
        return List.of("{\"key\":\"YQ==\",\"from\":\"YWI=\",\"limit\":10,\"values\":true}");
    }
}
