package io.quorate.embedded.junit;

import io.quorate.embedded.EmbeddedCluster;
import io.quorate.embedded.EmbeddedOptions;
import io.quorate.embedded.EmbeddedServer;

import org.junit.jupiter.api.extension.AfterAllCallback;
import org.junit.jupiter.api.extension.AfterEachCallback;
import org.junit.jupiter.api.extension.ExtensionContext;
import org.junit.jupiter.api.extension.ExtensionContext.Namespace;
import org.junit.jupiter.api.extension.ExtensionContext.Store;
import org.junit.jupiter.api.extension.ParameterContext;
import org.junit.jupiter.api.extension.ParameterResolver;

import java.util.Map;
import java.util.Objects;
import java.util.function.Supplier;

/**
 * JUnit extension that resolves parameters of type {@link EmbeddedServer} (in memory) and {@link
 * EmbeddedCluster} (three members), and closes them afterwards.
 *
 * <p>Each test gets a new instance, which it shares with the test class constructor and with its
 * {@code @BeforeEach} and {@code @AfterEach} methods. An instance injected into a
 * {@code @BeforeAll} method is instead shared by all tests of the class. Supports parallel test
 * execution.
 *
 * <p>Runs on JUnit 5.11 and later. JUnit 5.11 resolves constructor parameters in the scope of the
 * class, so there an instance injected into a constructor is shared by all tests of the class too.
 */
@SuppressWarnings("exports") // JUnit is an optional dependency.
public final class EmbeddedExtension
        implements ParameterResolver, AfterEachCallback, AfterAllCallback {
    private static final Namespace NAMESPACE = Namespace.create(EmbeddedExtension.class);

    private final Map<Class<?>, Supplier<AutoCloseable>> factories;

    /** Creates an extension with the default options, for {@code @ExtendWith}. */
    public EmbeddedExtension() {
        this(EmbeddedOptions.DEFAULT);
    }

    /**
     * Creates an extension with flags and plugins, for a static {@code @RegisterExtension} field.
     */
    public EmbeddedExtension(EmbeddedOptions options) {
        this.factories =
                Map.of(
                        EmbeddedServer.class,
                        () -> EmbeddedServer.inMemory(options),
                        EmbeddedCluster.class,
                        () -> EmbeddedCluster.of(3, options));
    }

    /** JUnit 5.11 does not have this method and never calls it. */
    @Override
    public ExtensionContextScope getTestInstantiationExtensionContextScope(ExtensionContext root) {
        return ExtensionContextScope.TEST_METHOD;
    }

    @Override
    public boolean supportsParameter(ParameterContext parameter, ExtensionContext context) {
        return factories.containsKey(parameter.getParameter().getType());
    }

    /** Returns the instance for the current scope. A store falls back to that of the test class. */
    @Override
    public Object resolveParameter(ParameterContext parameter, ExtensionContext context) {
        Class<?> type = parameter.getParameter().getType();
        Store store = context.getStore(NAMESPACE);
        // JUnit 5 and 6 have no atomic operation in common that is not deprecated.
        synchronized (context) {
            Object instance = store.get(type);
            if (instance == null) {
                instance = Objects.requireNonNull(factories.get(type)).get();
                store.put(type, instance);
            }
            return instance;
        }
    }

    @Override
    public void afterEach(ExtensionContext context) throws Exception {
        closeInstances(context);
    }

    @Override
    public void afterAll(ExtensionContext context) throws Exception {
        closeInstances(context);
    }

    /** Closes the instances of exactly this scope, which JUnit itself does only since 5.13. */
    private void closeInstances(ExtensionContext context) throws Exception {
        for (Class<?> type : factories.keySet()) {
            if (context.getStore(NAMESPACE).remove(type) instanceof AutoCloseable instance) {
                instance.close();
            }
        }
    }
}
