package io.quorate.engine.service.policy;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.quorate.engine.service.policy.RequestLimit.Scope;

import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class RequestLimitTest {
    @Test
    void parsesValidLimits() {
        assertEquals(
                new RequestLimit(Scope.USER, "alice", 100, 4 << 20, 10),
                RequestLimit.parse(" user:alice requests=100  bytes=4MiB concurrency=10 "));
        assertEquals(
                new RequestLimit(Scope.PREFIX, "/a,b c+", 0, 0, 1),
                RequestLimit.parse("prefix:/a%2Cb%20c+ concurrency=1"));
        assertEquals(
                new RequestLimit(Scope.ALL, "", 5, 0, 0), RequestLimit.parse("all requests=5"));
    }

    @ParameterizedTest
    @CsvSource(
            delimiter = '|',
            textBlock =
"""
''                    | expected a scope
user requests=1       | expected a scope
user: requests=1      | expected a scope
all:x requests=1      | expected a scope
group:a requests=1    | expected a scope
user:a                | expected a scope
user:a requests       | expected a scope
user:%zz requests=1   | expected a scope
user:a requests=0     | it must be a whole number from 1
user:a bytes=4megs    | such as 64MiB
user:a requets=1      | did you mean "requests"
""")
    void invalidLimitErrorExplainsTheFix(String text, String expected) {
        String message =
                assertThrows(IllegalArgumentException.class, () -> RequestLimit.parse(text))
                        .getMessage();
        assertTrue(message.contains(expected), message);
    }
}
