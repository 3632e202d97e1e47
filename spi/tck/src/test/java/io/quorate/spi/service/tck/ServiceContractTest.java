package io.quorate.spi.service.tck;

import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.quorate.spi.plugin.Settings;
import io.quorate.spi.service.ServiceProvider;
import io.quorate.spi.service.ServiceSet;
import io.quorate.spi.service.Store;

import jakarta.inject.Inject;
import jakarta.inject.Singleton;

import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.function.Executable;

import java.util.List;

/** Shows that each rule of the TCK fails for a plugin that breaks it. */
public class ServiceContractTest {
    /** State that the calls share. */
    public static final class Shared {
        Store firstStore;
        boolean cached;
    }

    /** Reads a key. */
    @jakarta.ws.rs.Path("key")
    public static class Correct {
        final Store store;
        final Shared shared;

        @Inject
        public Correct(Store store, Shared shared) {
            this.store = store;
            this.shared = shared;
        }

        void read() {
            store.get("key");
        }
    }

    /** Also lacks the path. */
    public static final class KeepsStore extends Correct {
        @Inject
        public KeepsStore(Store store, Shared shared) {
            super(store, shared);
        }

        @Override
        void read() {
            if (shared.firstStore == null) shared.firstStore = store;
            shared.firstStore.get("key");
        }
    }

    /** Serves later callers without asking the store. */
    public static final class CachesResult extends Correct {
        @Inject
        public CachesResult(Store store, Shared shared) {
            super(store, shared);
        }

        @Override
        void read() {
            if (!shared.cached) store.get("key");
            shared.cached = true;
        }
    }

    /** Uses the store too early. */
    public static final class ReadsInConstructor {
        @Inject
        public ReadsInConstructor(Store store) {
            store.get("key");
        }
    }

    /** Asks for a dependency that the plugin does not have. */
    public static final class Unsatisfied {
        @Inject
        public Unsatisfied(String missing) {}
    }

    /** Would outlive its call. */
    @Singleton
    public static final class Single {}

    private record Provider(
            String name, String description, int spiMajor, List<Class<?>> grpc, Class<?> rest)
            implements ServiceProvider {
        @Override
        public ServiceSet open(Settings settings) {
            return new ServiceSet(grpc, List.of(rest), List.of(new Shared()));
        }
    }

    private static ServiceContract contract(String name, List<Class<?>> grpc, Class<?> rest) {
        return new ServiceContract() {
            @Override
            protected ServiceProvider provider() {
                return new Provider(name, "a test plugin", ServiceProvider.SPI_MAJOR, grpc, rest);
            }

            @Override
            protected void request(ServiceSet services, InMemoryCluster.Call call) {
                ((Correct) call.create(services, rest)).read();
            }
        };
    }

    private static ServiceContract contract(Class<?> rest) {
        return contract("test", List.of(), rest);
    }

    private static void assertFails(String message, Executable test) {
        AssertionError failure = assertThrows(AssertionError.class, test);
        assertTrue(failure.getMessage().contains(message), failure.getMessage());
    }

    @Test
    void correctPluginPasses() throws Exception {
        ServiceContract contract = contract(Correct.class);
        contract.providerDescribesItself();
        contract.classesCanBeInstantiatedForEachCall();
        contract.grpcServicesHaveDistinctNames();
        contract.onlyResourcesTakeAStore();
        contract.eachCallUsesOnlyItsOwnStore();
        contract.requestFailsIfPermissionIsDenied();
    }

    @Test
    void sharingBetweenCallersIsDetected() {
        assertFails(
                "first caller's store", contract(KeepsStore.class)::eachCallUsesOnlyItsOwnStore);
        assertFails("without checking", contract(CachesResult.class)::eachCallUsesOnlyItsOwnStore);
        assertFails(
                "permission was denied",
                contract(CachesResult.class)::requestFailsIfPermissionIsDenied);
        assertFails("shared by all callers", contract(KeepsStore.class)::onlyResourcesTakeAStore);
        assertFails("singleton", contract(Single.class)::classesCanBeInstantiatedForEachCall);
    }

    @Test
    void invalidClassesAreDetected() {
        assertFails(
                "must not use the store",
                contract(ReadsInConstructor.class)::classesCanBeInstantiatedForEachCall);
        assertFails(
                "needs a java.lang.String",
                contract(Unsatisfied.class)::classesCanBeInstantiatedForEachCall);
        assertFails(
                "BindableService",
                contract("test", List.of(Correct.class), Correct.class)
                        ::grpcServicesHaveDistinctNames);
        assertFails(
                "lower-case", contract("Test", List.of(), Correct.class)::providerDescribesItself);
    }
}
