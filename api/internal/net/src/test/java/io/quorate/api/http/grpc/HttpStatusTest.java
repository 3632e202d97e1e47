package io.quorate.api.http.grpc;

import static org.junit.jupiter.api.Assertions.assertInstanceOf;

import io.quorate.api.http.HttpStatusException;

import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

final class HttpStatusTest {
    @ParameterizedTest
    @ValueSource(strings = {"200", "400", "401", "403", "404", "500"})
    void responseOfAProxyCanBeToldFromAMembersError(String status) {
        assertInstanceOf(
                HttpStatusException.class,
                GrpcHeaders.fromHttpStatus(status, "text/html").getCause());
    }
}
