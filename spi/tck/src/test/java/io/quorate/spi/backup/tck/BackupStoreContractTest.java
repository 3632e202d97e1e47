package io.quorate.spi.backup.tck;

import static org.junit.jupiter.api.Assertions.assertThrows;

import io.quorate.spi.backup.BackupStore;
import io.quorate.spi.backup.BackupStoreProvider;
import io.quorate.spi.backup.Listing;
import io.quorate.spi.backup.ObjectNames;
import io.quorate.spi.plugin.Settings;

import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

import java.io.IOException;
import java.net.URI;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.ConcurrentHashMap;

/** Runs the TCK against a correct store, and each of its tests against a defective one. */
class BackupStoreContractTest extends BackupStoreContract {
    private static final URI FAILING = URI.create("map://failing");

    private final Map<String, byte[]> objects = new ConcurrentHashMap<>();
    private int locations;
    private Defect defect;

    private interface Check {
        void run(BackupStoreContract contract) throws Exception;
    }

    private enum Defect {
        NAME_IS_NOT_THE_SCHEME(BackupStoreContract::providerDescribesItself),
        IGNORES_UNKNOWN_SETTINGS(BackupStoreContract::unknownSettingIsRejected),
        TRUNCATES_LARGE_OBJECTS(BackupStoreContract::contentIsPreserved),
        KEEPS_THE_ARRAY(BackupStoreContract::arraysAreNotShared),
        NEVER_REPLACES(BackupStoreContract::changesAreVisibleToOtherStores),
        LISTS_RECURSIVELY(BackupStoreContract::listingHasOnlyDirectChildren),
        LISTS_ONE_PAGE(BackupStoreContract::largeListingIsComplete),
        PREFIX_HAS_NO_SEPARATOR(BackupStoreContract::locationsAreIsolated),
        DELETES_BY_PREFIX(BackupStoreContract::deletionIsIdempotent),
        REPLACES_IN_PLACE(BackupStoreContract::replacementIsAtomic),
        ACCEPTS_ANY_NAME(BackupStoreContract::invalidArgumentsAreRejected),
        REPORTS_FAILURE_AS_ABSENCE(BackupStoreContract::failureIsNotAbsence),
        CLOSED_BY_INTERRUPT(BackupStoreContract::storeSurvivesInterrupt),
        SECOND_CLOSE_FAILS(BackupStoreContract::closeIsIdempotent);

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
    protected BackupStoreProvider provider() {
        return new BackupStoreProvider() {
            @Override
            public String name() {
                return defect == Defect.NAME_IS_NOT_THE_SCHEME ? "other" : "map";
            }

            @Override
            public String description() {
                return "keeps objects in a map";
            }

            @Override
            public int spiMajor() {
                return SPI_MAJOR;
            }

            @Override
            public BackupStore open(URI url, Settings settings) {
                if (defect != Defect.IGNORES_UNKNOWN_SETTINGS) settings.rejectUnknown();
                return new MapStore(url);
            }
        };
    }

    private final class MapStore implements BackupStore {
        private final boolean failing;
        private final String prefix;
        private boolean closed;

        MapStore(URI url) {
            failing = url.equals(FAILING);
            prefix = url.getHost() + (defect == Defect.PREFIX_HAS_NO_SEPARATOR ? "" : "/");
        }

        private String key(String name) throws IOException {
            if (failing) throw new IOException("unreachable");
            if (closed) throw new AssertionError("closed");
            return prefix
                    + (defect == Defect.ACCEPTS_ANY_NAME ? name : ObjectNames.requireValid(name));
        }

        @Override
        public void put(String name, byte[] content) throws IOException {
            if (content.length > MAX_OBJECT_BYTES) throw new IllegalArgumentException("too large");
            String key = key(name);
            byte[] old = objects.get(key);
            if (defect == Defect.NEVER_REPLACES && old != null) return;
            if (defect == Defect.CLOSED_BY_INTERRUPT && Thread.interrupted()) closed = true;
            int length = content.length;
            if (defect == Defect.TRUNCATES_LARGE_OBJECTS) length = Math.min(length, 5 << 20);
            // Leaves what a reader could see in the middle of the write.
            if (defect == Defect.REPLACES_IN_PLACE && old != null) length /= 2;
            objects.put(
                    key,
                    defect == Defect.KEEPS_THE_ARRAY ? content : Arrays.copyOf(content, length));
        }

        @Override
        public Optional<byte[]> get(String name) throws IOException {
            if (failing && defect == Defect.REPORTS_FAILURE_AS_ABSENCE) return Optional.empty();
            return Optional.ofNullable(objects.get(key(name))).map(byte[]::clone);
        }

        @Override
        public Listing list(String directory) throws IOException {
            if (failing) throw new IOException("unreachable");
            String start = directory.isEmpty() ? prefix : key(directory) + "/";
            List<Listing.Entry> entries = new ArrayList<>();
            List<String> directories = new ArrayList<>();
            objects.forEach((key, content) -> {
                if (!key.startsWith(start)) return;
                String name = key.substring(start.length());
                if (name.contains("/") && defect != Defect.LISTS_RECURSIVELY) {
                    directories.add(name.substring(0, name.indexOf('/')));
                } else if (defect != Defect.LISTS_ONE_PAGE || entries.size() < 1000) {
                    entries.add(new Listing.Entry(name, content.length));
                }
            });
            return new Listing(entries, directories);
        }

        @Override
        public void delete(String name) throws IOException {
            String key = key(name);
            objects.remove(key);
            if (defect == Defect.DELETES_BY_PREFIX) {
                objects.keySet().removeIf(other -> other.startsWith(key));
            }
        }

        @Override
        public void close() {
            if (closed && defect == Defect.SECOND_CLOSE_FAILS) throw new AssertionError("closed");
            closed = true;
        }
    }
}
