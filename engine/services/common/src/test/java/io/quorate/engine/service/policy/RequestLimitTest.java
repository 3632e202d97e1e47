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
                RequestLimit.parse(" user:alice calls=100  bytes=4MiB open=10 "));
        assertEquals(
                new RequestLimit(Scope.PREFIX, "/a,b c+", 0, 0, 1),
                RequestLimit.parse("prefix:/a%2Cb%20c+ open=1"));
        assertEquals(new RequestLimit(Scope.ALL, "", 5, 0, 0), RequestLimit.parse("all calls=5"));
    }

    @ParameterizedTest
    @CsvSource(
            delimiter = '|',
            textBlock =
"""
''                    | expected a scope
user calls=1          | expected a scope
user: calls=1         | expected a scope
all:x calls=1         | expected a scope
group:a calls=1       | expected a scope
user:a                | expected a scope
user:a calls          | expected a scope
user:%zz calls=1      | expected a scope
user:a calls=0        | it must be a whole number from 1
user:a bytes=4megs    | such as 64MiB
user:a cals=1         | did you mean "calls"
""")
    void invalidLimitErrorExplainsTheFix(String text, String expected) {
        String message =
                assertThrows(IllegalArgumentException.class, () -> RequestLimit.parse(text))
                        .getMessage();
        assertTrue(message.contains(expected), message);
    }
}
