package io.quorate.engine.service.console.query;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.quorate.fuzz.FuzzTarget;

import java.util.List;

/** Fuzz target for the JSON bodies of console queries. */
class QueryArgumentsFuzzTest {
    @FuzzTarget(allowedExceptions = ConsoleException.class)
    void query(byte[] input) {
        QueryArguments arguments = QueryArguments.parse(new String(input, UTF_8));
        arguments.remainingRange();
        arguments.number("limit");
        arguments.flag("values");
    }

    static List<String> querySeeds() {
        return List.of("{\"key\":\"YQ==\",\"from\":\"YWI=\",\"limit\":10,\"values\":true}");
    }
}
