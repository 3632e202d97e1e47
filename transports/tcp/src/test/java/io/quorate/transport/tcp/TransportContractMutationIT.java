package io.quorate.transport.tcp;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import io.quorate.spi.transport.TransportException;
import io.quorate.spi.transport.TransportProvider;
import io.quorate.transport.tcp.TransportDefects.Defect;

import org.junit.jupiter.api.DynamicTest;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestFactory;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.extension.BeforeEachCallback;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.platform.engine.discovery.DiscoverySelectors;
import org.junit.platform.launcher.core.LauncherDiscoveryRequestBuilder;
import org.junit.platform.launcher.core.LauncherFactory;
import org.junit.platform.launcher.listeners.SummaryGeneratingListener;
import org.junit.platform.launcher.listeners.TestExecutionSummary;

import java.lang.reflect.Method;
import java.net.SocketException;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.FutureTask;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/** Verifies the TCK: each of its tests must fail on a transport that breaks the tested rule. */
@Tag("nightly")
final class TransportContractMutationIT {
    private static final Map<String, Method> TESTS =
            Stream.of(DefectiveContract.class.getMethods())
                    .filter(method -> method.isAnnotationPresent(Test.class))
                    .collect(Collectors.toMap(Method::getName, method -> method));

    private static final List<Defect> STARTED = new CopyOnWriteArrayList<>();

    @Test
    void eachTestHasDefect() {
        assertEquals(
                TESTS.keySet(),
                TransportDefects.ALL.stream().map(Defect::test).collect(Collectors.toSet()));
    }

    @Test
    void engineWithClientAddressPasses() {
        assertEquals(
                1, run(TransportDefects.onEngine("correct", "127.0.0.1")).getTestsSucceededCount());
    }

    @TestFactory
    @Timeout(600)
    List<DynamicTest> eachDefectIsDetected() throws InterruptedException {
        List<DynamicTest> checks = new ArrayList<>();
        for (Defect defect : TransportDefects.ALL) {
            var run = new FutureTask<>(() -> run(defect));
            // Many defects show as a timeout. Those waits overlap.
            Thread.ofPlatform().daemon().start(run).join(1000);
            String name = defect.name() + ": " + defect.test();
            checks.add(DynamicTest.dynamicTest(name, () -> assertFailed(name, run.get())));
        }
        return checks;
    }

    private static void assertFailed(String name, TestExecutionSummary summary) {
        assertEquals(1, summary.getTestsFailedCount(), name);
        Throwable failure = summary.getFailures().getFirst().getException();
        System.out.println(name + ": " + failure.getMessage());
        assertTrue(
                failure instanceof AssertionError
                        || failure instanceof TransportException
                        || failure instanceof SocketException,
                () -> "the wrapper itself has failed: " + failure);
    }

    private static TestExecutionSummary run(Defect defect) {
        STARTED.add(defect);
        var request =
                LauncherDiscoveryRequestBuilder.request()
                        .selectors(
                                DiscoverySelectors.selectMethod(
                                        DefectiveContract.class, TESTS.get(defect.test())))
                        .configurationParameter("defect", String.valueOf(STARTED.indexOf(defect)));
        var listener = new SummaryGeneratingListener();
        LauncherFactory.create().execute(request.build(), listener);
        return listener.getSummary();
    }

    /** Runs only with a defect selected. */
    static final class DefectiveContract extends TcpTransportIT {
        private Defect defect;

        @RegisterExtension
        final BeforeEachCallback selectDefect =
                context -> {
                    Optional<String> index = context.getConfigurationParameter("defect");
                    assumeTrue(index.isPresent());
                    defect = STARTED.get(Integer.parseInt(index.get()));
                };

        @Override
        protected TransportProvider provider() {
            return InterceptedTransport.provider(defect.interceptors());
        }

        @Override
        protected boolean supportsTls() {
            return !defect.test().startsWith("transportWithoutTls");
        }
    }
}
