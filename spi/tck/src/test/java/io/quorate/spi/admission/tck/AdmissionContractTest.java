package io.quorate.spi.admission.tck;

import static org.junit.jupiter.api.Assertions.assertThrows;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.quorate.spi.admission.AdmissionController;
import io.quorate.spi.admission.AdmissionProvider;
import io.quorate.spi.admission.AdmissionRequest;
import io.quorate.spi.admission.Verdict;
import io.quorate.spi.admission.Write;
import io.quorate.spi.plugin.Settings;

import org.junit.jupiter.api.Test;

import java.nio.charset.CharacterCodingException;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.Function;

/** Runs the TCK against a correct plugin, and each of its tests against a defective one. */
class AdmissionContractTest extends AdmissionContract {
    private AdmissionProvider provider = new Provider("short", _ -> AdmissionContractTest::review);

    private record Provider(String name, Function<Settings, AdmissionController> factory)
            implements AdmissionProvider {
        @Override
        public String description() {
            return "rejects values above four bytes";
        }

        @Override
        public int spiMajor() {
            return SPI_MAJOR;
        }

        @Override
        public AdmissionController open(Settings settings) {
            return factory.apply(settings);
        }
    }

    private static Verdict review(AdmissionRequest request) {
        return request.writes().stream().allMatch(write -> write.value().remaining() <= 4)
                ? Verdict.accept()
                : Verdict.reject("too long");
    }

    @Override
    protected AdmissionProvider provider() {
        return provider;
    }

    @Override
    protected Write acceptableWrite() {
        return Write.put("key", "ok");
    }

    @Override
    protected Write unacceptableWrite() {
        return Write.put("key", "too long");
    }

    private void use(AdmissionController controller) {
        provider = new Provider("short", _ -> controller);
    }

    @Test
    void detectsInvalidName() {
        provider = new Provider("Short Values", _ -> AdmissionContractTest::review);
        assertThrows(AssertionError.class, this::providerDescribesItself);
    }

    @Test
    void detectsErrorThatHidesTheSetting() {
        provider =
                new Provider(
                        "short",
                        _ -> {
                            throw new IllegalArgumentException("bad configuration");
                        });
        assertThrows(AssertionError.class, this::unknownSettingIsRejected);
    }

    @Test
    void detectsRejectionOfRetries() {
        Set<Object> seen = ConcurrentHashMap.newKeySet();
        use(request ->
                seen.add(request.writes().getFirst().value())
                        ? review(request)
                        : Verdict.reject("duplicate"));
        assertThrows(AssertionError.class, this::decisionsAreRepeatable);
    }

    @Test
    void detectsReviewOfFirstWriteOnly() {
        use(request -> review(AdmissionRequest.of(request.writes().getFirst())));
        assertThrows(AssertionError.class, this::everyWriteOfATransactionIsReviewed);
    }

    @Test
    void detectsFailureOnBinaryValue() {
        use(request -> {
            UTF_8.newDecoder().decode(request.writes().getFirst().value());
            return review(request);
        });
        assertThrows(CharacterCodingException.class, this::arbitraryInputGetsAVerdict);
    }

    @Test
    void detectsValueInReason() {
        use(request -> Verdict.reject("bad " + UTF_8.decode(request.writes().getFirst().value())));
        assertThrows(AssertionError.class, this::reasonDoesNotQuoteTheValue);
    }

    @Test
    void detectsThreadConfinement() {
        var owner = new AtomicReference<Thread>();
        use(request -> {
            owner.compareAndSet(null, Thread.currentThread());
            return Thread.currentThread().equals(owner.get()) ? review(request) : Verdict.accept();
        });
        assertThrows(ExecutionException.class, this::controllerIsThreadSafe);
    }
}
