package io.quorate.engine.service.extension;

import io.quorate.spi.service.ServiceSet;

import java.time.Duration;
import java.util.function.Supplier;

/**
 * Serves the service plugins of one member. The implementation is in a separate module layer, so
 * that a member without such plugins does not load it. This is not a public SPI. Not thread-safe.
 */
@SuppressWarnings("exports") // The implementation adds the service SPI.
public interface ServiceHost extends AutoCloseable {
    /**
     * Opens and validates a plugin's services. Called before storage is opened. The host owns the
     * dependencies from now on, even if this method fails.
     *
     * <p>The caller's context class loader must be the plugin's. All threads that call the plugin
     * get it.
     *
     * @param timeout the limit for each invocation of the plugin
     */
    void add(String plugin, Supplier<ServiceSet> opener, Duration timeout);

    /** Binds the listeners. Called at most once. */
    void start(ServiceHostEnv env);

    /**
     * Starts a graceful shutdown: closes the listening sockets, sends GOAWAY, and gives calls in
     * progress a grace period. Does not block. Idempotent.
     */
    void stopAccepting();

    /** Waits until the shutdown that {@link #stopAccepting} has started is complete. */
    void awaitDrained();

    /** Shuts down the listeners, and then closes the plugins. */
    @Override
    void close();
}
