package io.quorate.spi.witness.tck;

import static org.junit.jupiter.api.Assertions.assertThrows;

import io.quorate.spi.plugin.Settings;
import io.quorate.spi.witness.WitnessRecords;
import io.quorate.spi.witness.WitnessStore;
import io.quorate.spi.witness.WitnessStore.Versioned;
import io.quorate.spi.witness.WitnessStoreProvider;

import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

import java.io.IOException;
import java.net.URI;
import java.util.HashMap;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CountDownLatch;

/** Runs the TCK against a correct store, and each of its tests against a defective one. */
class WitnessStoreContractTest extends WitnessStoreContract {
    private static final URI FAILING = URI.create("map://failing");

    private final Map<String, Versioned> records = new HashMap<>();
    private final CountDownLatch comparisons = new CountDownLatch(2);
    private int locations;
    private Defect defect;

    private interface Check {
        void run(WitnessStoreContract contract) throws Exception;
    }

    private enum Defect {
        NAME_IS_NOT_THE_SCHEME(WitnessStoreContract::providerDescribesItself),
        IGNORES_UNKNOWN_SETTINGS(WitnessStoreContract::unknownSettingIsRejected),
        STRIPS_VALUES(WitnessStoreContract::valuesArePreserved),
        CACHES_READS(WitnessStoreContract::writesAreVisibleToThePeer),
        IGNORES_EXPECTED_ABSENCE(WitnessStoreContract::creationFailsIfRecordExists),
        IGNORES_EXPECTED_VERSION(WitnessStoreContract::writeFailsIfVersionIsOld),
        MISSING_RECORD_MATCHES(WitnessStoreContract::writeFailsIfRecordIsMissing),
        VERSION_IS_A_COUNTER(WitnessStoreContract::writeFailsIfRecordWasRecreated),
        CREATION_IS_NOT_ATOMIC(WitnessStoreContract::concurrentCreationsHaveOneWinner),
        REPLACEMENT_IS_NOT_ATOMIC(WitnessStoreContract::concurrentReplacementsHaveOneWinner),
        ACCEPTS_ANY_NAME(WitnessStoreContract::invalidArgumentsAreRejected),
        REPORTS_FAILURE_AS_ABSENCE(WitnessStoreContract::failureIsAnException),
        CLOSED_BY_INTERRUPT(WitnessStoreContract::storeSurvivesInterrupt),
        SECOND_CLOSE_FAILS(WitnessStoreContract::closeIsIdempotent);

        final Check check;

        Defect(Check check) {
            this.check = check;
        }
    }

    @ParameterizedTest
    @EnumSource
    void detects(Defect injected) {
        defect = injected;
        assertThrows(AssertionError.class, () -> injected.check.run(this));
    }

    @Override
    protected URI newLocation() {
        return URI.create("map://location" + locations++);
    }

    @Override
    protected URI failingLocation() {
        return FAILING;
    }

    @Override
    protected WitnessStoreProvider provider() {
        return new WitnessStoreProvider() {
            @Override
            public String name() {
                return defect == Defect.NAME_IS_NOT_THE_SCHEME ? "other" : "map";
            }

            @Override
            public String description() {
                return "keeps records in a map";
            }

            @Override
            public int spiMajor() {
                return SPI_MAJOR;
            }

            @Override
            public WitnessStore open(URI url, Settings settings) {
                if (defect != Defect.IGNORES_UNKNOWN_SETTINGS) settings.rejectUnknown();
                return new MapStore(url);
            }
        };
    }

    private final class MapStore implements WitnessStore {
        private final URI url;
        private final Map<String, Optional<Versioned>> cache = new HashMap<>();
        private boolean closed;

        MapStore(URI url) {
            this.url = url;
        }

        private String key(String name) throws IOException {
            if (url.equals(FAILING)) throw new IOException("unreachable");
            if (closed) throw new AssertionError("closed");
            if (defect != Defect.ACCEPTS_ANY_NAME) WitnessRecords.requireValidName(name);
            return url.getHost() + "/" + name;
        }

        @Override
        public Optional<Versioned> read(String name) throws IOException {
            if (url.equals(FAILING) && defect == Defect.REPORTS_FAILURE_AS_ABSENCE) {
                return Optional.empty();
            }
            synchronized (records) {
                Optional<Versioned> current = Optional.ofNullable(records.get(key(name)));
                if (defect != Defect.CACHES_READS) return current;
                return cache.computeIfAbsent(name, _ -> current);
            }
        }

        @Override
        public Optional<String> compareAndSet(String name, String expected, String value)
                throws IOException {
            String key = key(name);
            WitnessRecords.requireValidValue(value);
            if (defect == Defect.CLOSED_BY_INTERRUPT && Thread.interrupted()) closed = true;
            boolean racy =
                    defect
                            == (expected == null
                                    ? Defect.CREATION_IS_NOT_ATOMIC
                                    : Defect.REPLACEMENT_IS_NOT_ATOMIC);
            synchronized (records) {
                if (!matches(records.get(key), expected)) return Optional.empty();
                if (!racy) return put(key, expected, value);
            }
            // The first writer waits until another one has compared too.
            comparisons.countDown();
            try {
                comparisons.await();
            } catch (InterruptedException e) {
                throw new IOException(e);
            }
            synchronized (records) {
                return put(key, expected, value);
            }
        }

        private boolean matches(Versioned current, String expected) {
            if (expected == null) {
                return current == null || defect == Defect.IGNORES_EXPECTED_ABSENCE;
            }
            if (current == null) return defect == Defect.MISSING_RECORD_MATCHES;
            return current.version().equals(expected) || defect == Defect.IGNORES_EXPECTED_VERSION;
        }

        private Optional<String> put(String key, String expected, String value) {
            String version = defect == Defect.VERSION_IS_A_COUNTER ? expected + "+1" : value;
            String stored = defect == Defect.STRIPS_VALUES ? value.strip() : value;
            records.put(key, new Versioned(stored, version));
            cache.clear();
            return Optional.of(version);
        }

        @Override
        public void close() {
            if (closed && defect == Defect.SECOND_CLOSE_FAILS) throw new AssertionError("closed");
            closed = true;
        }
    }
}
