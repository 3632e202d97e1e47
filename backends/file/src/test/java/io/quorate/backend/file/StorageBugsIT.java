package io.quorate.backend.file;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;
import static org.junit.jupiter.api.Assumptions.assumeFalse;

import io.quorate.spi.storage.StorageProvider;
import io.quorate.spi.storage.StorageProvider.Part;
import io.quorate.spi.storage.tck.BlackBoxContract;
import io.quorate.spi.storage.tck.FaultContract;
import io.quorate.spi.storage.tck.RaftLogContract;
import io.quorate.spi.storage.tck.ReopenContract;
import io.quorate.spi.storage.tck.ResourceContract;
import io.quorate.spi.storage.tck.StateStoreContract;

import org.junit.jupiter.api.Tag;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;
import org.junit.platform.engine.DiscoverySelector;
import org.junit.platform.engine.TestExecutionResult;
import org.junit.platform.engine.discovery.DiscoverySelectors;
import org.junit.platform.launcher.TestExecutionListener;
import org.junit.platform.launcher.TestIdentifier;
import org.junit.platform.launcher.core.LauncherDiscoveryRequestBuilder;
import org.junit.platform.launcher.core.LauncherFactory;

import java.lang.reflect.Method;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.stream.Stream;

/** Runs one test of the storage TCK on each {@link StorageBug}, and expects it to fail. */
@Tag("nightly")
class StorageBugsIT {
    private static final Map<String, String> SMALL_LOG =
            Map.of("segment-bytes", "64KiB", "cache-bytes", "2KiB");

    @ParameterizedTest
    @EnumSource
    void tckDetects(StorageBug bug) throws ClassNotFoundException {
        assumeFalse(Integer.getInteger("storage.seedPercent", 100) < 100, "run with -Dtest.sizes=");
        List<TestExecutionResult> results = new ArrayList<>();
        TestExecutionListener listener =
                new TestExecutionListener() {
                    @Override
                    public void executionFinished(TestIdentifier test, TestExecutionResult result) {
                        if (test.isTest()) results.add(result);
                    }
                };
        var request = LauncherDiscoveryRequestBuilder.request().selectors(select(bug)).build();
        System.setProperty(BrokenProvider.PROPERTY, bug.name());
        try {
            LauncherFactory.create().execute(request, listener);
        } finally {
            System.clearProperty(BrokenProvider.PROPERTY);
        }
        assertEquals(1, results.size());
        TestExecutionResult result = results.getFirst();
        String failure = result.getThrowable().map(Throwable::toString).orElse("");
        assumeFalse(failure.matches("(?s).*TestAborted.*(NOT CHECKED|Linux).*"), failure);
        assertEquals(TestExecutionResult.Status.FAILED, result.getStatus(), failure);
        assertTrue(failure.contains(bug.failure), "failed for an unexpected reason: " + failure);
    }

    private static DiscoverySelector select(StorageBug bug) throws ClassNotFoundException {
        String[] parts = bug.test.split("\\.", -1);
        Class<?> suite = Class.forName(StorageBugsIT.class.getName() + "$" + parts[0] + "Suite");
        Method method =
                Stream.of(suite.getSuperclass().getDeclaredMethods())
                        .filter(candidate -> candidate.getName().equals(parts[1]))
                        .findFirst()
                        .orElseThrow();
        DiscoverySelector test = DiscoverySelectors.selectMethod(suite, method);
        return parts.length == 2
                ? test
                : DiscoverySelectors.selectIteration(test, Integer.parseInt(parts[2]));
    }

    static final class LogSuite extends RaftLogContract {
        @Override
        protected StorageProvider provider() {
            return new BrokenProvider();
        }

        @Override
        protected Map<String, String> smallFileSettings() {
            return Map.of("segment-bytes", "1MiB");
        }
    }

    static final class StateSuite extends StateStoreContract {
        @Override
        protected StorageProvider provider() {
            return new BrokenProvider();
        }
    }

    static final class ReopenSuite extends ReopenContract {
        @Override
        protected StorageProvider provider() {
            return new BrokenProvider();
        }

        @Override
        protected Map<String, String> smallLogSettings() {
            return SMALL_LOG;
        }
    }

    static final class BlackBoxSuite extends BlackBoxContract {
        @Override
        protected StorageProvider provider() {
            return new BrokenProvider();
        }

        @Override
        protected Map<String, String> smallFileSettings(Part part) {
            return part == Part.LOG ? SMALL_LOG : Map.of();
        }
    }

    static final class FaultSuite extends FaultContract {
        @Override
        protected StorageProvider provider() {
            return new BrokenProvider();
        }

        @Override
        protected Map<String, String> smallLogSettings() {
            return SMALL_LOG;
        }
    }

    static final class ResourceSuite extends ResourceContract {
        @Override
        protected StorageProvider provider() {
            return new BrokenProvider();
        }
    }
}
