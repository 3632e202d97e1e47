package io.quorate.spi.admission.tck;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertNotNull;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.quorate.spi.admission.AdmissionController;
import io.quorate.spi.admission.AdmissionProvider;
import io.quorate.spi.admission.AdmissionRequest;
import io.quorate.spi.admission.AdmissionRequest.Keyspace;
import io.quorate.spi.admission.Verdict;
import io.quorate.spi.admission.Write;
import io.quorate.spi.plugin.Settings;

import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.Collections;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.concurrent.Callable;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;

/** The contract of {@link AdmissionController} as tests. Runs on JUnit 5.11 and later. */
@Timeout(value = 60, threadMode = Timeout.ThreadMode.SEPARATE_THREAD)
public abstract class AdmissionContract {
    private static final long SEED = 1;
    private static final int THREADS = 8;
    private static final int LARGE_VALUE_BYTES = 1536 << 10;

    /** Returns the provider under test. */
    protected abstract AdmissionProvider provider();

    /** Returns valid settings; none by default. */
    protected Map<String, String> settings() throws Exception {
        return Map.of();
    }

    /** Returns a write that the plugin inspects and accepts. */
    protected abstract Write acceptableWrite();

    /** Returns a write that the plugin rejects. */
    protected abstract Write unacceptableWrite();

    /** Returns a request with the given writes; by default, that of an anonymous v3 client. */
    protected AdmissionRequest request(List<Write> writes) {
        return new AdmissionRequest(Keyspace.V3, "", List.of(), writes);
    }

    /** Opens the plugin with {@link #settings}, as a member does. */
    protected final AdmissionController open() throws Exception {
        return open(settings());
    }

    private AdmissionController open(Map<String, String> values) {
        var settings = new Settings("admission " + provider().name(), values);
        AdmissionController controller = provider().open(settings);
        try {
            settings.rejectUnknown();
        } catch (IllegalArgumentException e) {
            controller.close();
            throw e;
        }
        return controller;
    }

    /** The provider has a valid name, a description and the SPI version of this TCK. */
    @Test
    public void providerDescribesItself() {
        assertTrue(provider().name().matches("[a-z0-9-]+"), "invalid name " + provider().name());
        assertFalse(provider().description().isBlank(), "the description is blank");
        assertEquals(AdmissionProvider.SPI_MAJOR, provider().spiMajor());
        assertTrue(provider().spiMinor() <= AdmissionProvider.SPI_MINOR);
    }

    /** A misspelled setting fails the start with a message that names it. */
    @Test
    public void unknownSettingIsRejected() throws Exception {
        Map<String, String> values = new HashMap<>(settings());
        values.put("no-such-setting", "1");
        Exception e = assertThrows(IllegalArgumentException.class, () -> open(values).close());
        assertTrue(String.valueOf(e.getMessage()).contains("no-such-setting"), e::toString);
    }

    /** Earlier reviews do not affect later ones, because clients retry requests. */
    @Test
    public void decisionsAreRepeatable() throws Exception {
        try (AdmissionController controller = open()) {
            for (int i = 0; i < 3; i++) assertDecisions(controller);
        }
    }

    /** One unacceptable write rejects a transaction, whatever its position. */
    @Test
    public void everyWriteOfATransactionIsReviewed() throws Exception {
        try (AdmissionController controller = open()) {
            for (int position : List.of(0, 100, 200)) {
                List<Write> writes = new ArrayList<>(Collections.nCopies(200, acceptableWrite()));
                writes.add(position, unacceptableWrite());
                assertFalse(
                        controller.review(request(writes)).isAccepted(),
                        "accepted an unacceptable write at position " + position);
            }
        }
    }

    /** Binary, empty, large and deeply nested input gets a verdict, and so does every kind. */
    @Test
    public void arbitraryInputGetsAVerdict() throws Exception {
        byte[] noise = new byte[LARGE_VALUE_BYTES];
        new Random(SEED).nextBytes(noise);
        byte[] binary = {(byte) 0xff, 0, (byte) 0xc0};
        List<byte[]> values =
                List.of(new byte[0], binary, noise, "[".repeat(100_000).getBytes(UTF_8));
        List<Write> writes = new ArrayList<>();
        for (byte[] key : List.of(key(acceptableWrite()), key(unacceptableWrite()), binary)) {
            for (byte[] value : values) writes.add(Write.put(key, value, true));
            writes.add(Write.touch(key, true));
            writes.add(Write.delete(key, new byte[0]));
            writes.add(Write.delete(key, new byte[] {0}));
            writes.add(Write.createDirectory(key, false));
        }
        try (AdmissionController controller = open()) {
            for (Write write : writes) {
                AdmissionRequest request = request(List.of(write));
                var v2 = new AdmissionRequest(Keyspace.V2, "", List.of(), List.of(write));
                assertNotNull(controller.review(request), () -> write + ", seed " + SEED);
                assertNotNull(controller.review(v2), () -> write + ", seed " + SEED);
            }
            assertDecisions(controller);
        }
    }

    /** The reason reaches the audit log, which must not contain values. */
    @Test
    public void reasonDoesNotQuoteTheValue() throws Exception {
        String secret = "s3cr3tValue";
        byte[] key = key(unacceptableWrite());
        try (AdmissionController controller = open()) {
            for (String value : List.of(secret, '"' + secret + '"', "{\"a\":\"" + secret + "\"}")) {
                Write put = Write.put(key, value.getBytes(UTF_8), false);
                String reason = controller.review(request(List.of(put))).reason();
                assertFalse(reason.contains(secret), reason);
            }
        }
    }

    /** Concurrent reviews do not affect each other. */
    @Test
    public void controllerIsThreadSafe() throws Exception {
        try (AdmissionController controller = open();
                ExecutorService executor = Executors.newFixedThreadPool(THREADS)) {
            Callable<Boolean> task =
                    () -> {
                        for (int i = 0; i < 100; i++) assertDecisions(controller);
                        return true;
                    };
            for (Future<Boolean> result : executor.invokeAll(Collections.nCopies(THREADS, task))) {
                assertTrue(result.get());
            }
        }
    }

    private void assertDecisions(AdmissionController controller) throws Exception {
        Verdict verdict = controller.review(request(List.of(acceptableWrite())));
        assertTrue(verdict.isAccepted(), () -> acceptableWrite() + " was " + verdict);
        assertFalse(
                controller.review(request(List.of(unacceptableWrite()))).isAccepted(),
                () -> unacceptableWrite() + " was accepted");
    }

    private static byte[] key(Write write) {
        ByteBuffer buffer = write.key();
        byte[] key = new byte[buffer.remaining()];
        buffer.get(key);
        return key;
    }
}
