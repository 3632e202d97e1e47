package io.quorate.plugin.s3;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.quorate.spi.plugin.Settings;
import io.quorate.spi.witness.WitnessStore;

import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

import java.io.IOException;
import java.net.URI;
import java.util.Optional;

/** Tests the reaction to responses that SeaweedFS does not send. */
class S3WitnessStoreTest extends ScriptedServerFixture {
    private static final String VERSION = "\"1\"";
    private static final String RECORD = success(VERSION, "old");

    private WitnessStore open() {
        return new S3WitnessStoreProvider()
                .open(URI.create("s3://bucket/prefix"), new Settings("s3", settings));
    }

    /** Opens a store whose timeout does not expire on a busy machine. */
    private WitnessStore openServing(String... responses) {
        serve(responses);
        settings.put("timeout", "90s");
        return open();
    }

    private static String error(int status, String code) {
        return response(status, "<Error><Code>" + code + "</Code></Error>");
    }

    private static String success(String etag, String body) {
        return response(200, body).replaceFirst("\r\n", "\r\nETag: " + etag + "\r\n");
    }

    @Test
    void conflictIsRetriedWithTheSameCondition() throws IOException {
        try (WitnessStore store =
                openServing(
                        RECORD, error(409, "ConditionalRequestConflict"), success("\"2\"", ""))) {
            assertEquals(Optional.of("\"2\""), store.compareAndSet("a", VERSION, "value"));
        }
        assertEquals(3, requests.size());
        for (String request : requests.subList(1, 3)) {
            assertTrue(request.contains("Connection: close\n"), request);
            assertTrue(request.contains("If-Match: \"1\"\n"), request);
            assertFalse(request.contains("If-None-Match"), request);
        }
    }

    @ParameterizedTest
    @CsvSource({"412, PreconditionFailed", "404, NoSuchKey"})
    void failedConditionIsEmpty(int status, String code) throws IOException {
        try (WitnessStore store = openServing(RECORD, error(status, code))) {
            assertEquals(Optional.empty(), store.compareAndSet("a", VERSION, "value"));
        }
    }

    @ParameterizedTest
    @CsvSource({"409, ConditionalRequestConflict", "404, NoSuchBucket", "501, NotImplemented"})
    void otherErrorIsAnException(int status, String code) {
        try (WitnessStore store = openServing(RECORD, error(status, code))) {
            assertThrows(IOException.class, () -> store.compareAndSet("a", VERSION, "value"));
        }
    }

    @Test
    void missingRecordIsNotSentToServerThatWouldCreateIt() throws IOException {
        try (WitnessStore store = openServing(error(404, "NoSuchKey"), success("\"2\"", ""))) {
            assertEquals(Optional.empty(), store.compareAndSet("a", VERSION, "value"));
        }
        assertTrue(requests.getLast().startsWith("GET "), requests::toString);
    }

    @Test
    void responseWithoutStrongEtagIsAnException() {
        try (WitnessStore store = openServing(response(200, ""), success("W/\"1\"", "value"))) {
            assertThrows(IOException.class, () -> store.compareAndSet("a", null, "value"));
            assertThrows(IOException.class, () -> store.read("a"));
        }
    }

    @Test
    void oversizedObjectIsAnException() {
        try (WitnessStore store = openServing(success(VERSION, "a".repeat(1025)))) {
            Exception e = assertThrows(IOException.class, () -> store.read("a"));
            assertTrue(e.getMessage().contains("not a witness record"), e::toString);
        }
    }

    @Test
    void silentServerCausesTimeoutAfterThreeSeconds() {
        try (WitnessStore store = open()) {
            Exception e = assertThrows(IOException.class, () -> store.read("a"));
            assertTrue(e.getMessage().contains("3000 millis"), e::toString);
        }
    }
}
