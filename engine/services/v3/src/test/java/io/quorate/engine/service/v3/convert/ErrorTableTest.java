package io.quorate.engine.service.v3.convert;

import static org.junit.jupiter.api.Assertions.assertEquals;

import io.grpc.Status;
import io.quorate.engine.state.model.EtcdError;

import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvFileSource;

import java.io.IOException;
import java.io.InputStream;
import java.nio.charset.StandardCharsets;
import java.util.Arrays;
import java.util.Set;
import java.util.concurrent.CompletionException;
import java.util.stream.Collectors;

/**
 * Clients match errors by code and message. {@code errors.tsv} lists both as etcd 3.7 sends them.
 */
final class ErrorTableTest {
    private static final String TABLE = "/io/quorate/engine/service/v3/convert/errors.tsv";

    @ParameterizedTest(name = "{0} {1}")
    @CsvFileSource(resources = TABLE, delimiter = '\t')
    void errorHasEtcdCodeAndMessage(
            String requirement, EtcdError error, Status.Code code, String text) {
        Status status = GrpcStatuses.status(new CompletionException(error.exception()));
        assertEquals(text, status.getDescription(), requirement);
        assertEquals(code, status.getCode(), requirement);
        assertEquals(text, error.exception().getMessage(), requirement);
    }

    @Test
    void tableCoversEveryError() throws IOException {
        String table;
        try (InputStream file = ErrorTableTest.class.getResourceAsStream(TABLE)) {
            table = new String(file.readAllBytes(), StandardCharsets.UTF_8);
        }
        Set<String> listedErrors =
                table.lines()
                        .filter(line -> !line.startsWith("#"))
                        .map(line -> line.split("\t")[1])
                        .collect(Collectors.toSet());
        Set<String> declaredErrors =
                Arrays.stream(EtcdError.values()).map(Enum::name).collect(Collectors.toSet());
        assertEquals(declaredErrors, listedErrors);
    }
}
