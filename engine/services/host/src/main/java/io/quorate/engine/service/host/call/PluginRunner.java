package io.quorate.engine.service.host.call;

import io.grpc.Status;
import io.grpc.StatusRuntimeException;
import io.quorate.api.common.PluginFailureException;
import io.quorate.api.common.PluginInvoker;
import io.quorate.spi.service.Store;
import io.quorate.spi.service.StoreException;

import java.lang.reflect.Proxy;
import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.ScheduledThreadPoolExecutor;
import java.util.concurrent.TimeoutException;
import java.util.function.Supplier;

/**
 * Runs the code of one plugin, on its own threads and on behalf of one call at a time. Thread-safe.
 */
public final class PluginRunner implements AutoCloseable {
    private static final int MAX_CONCURRENT_INVOCATIONS = 32;

    /**
     * The store of the call for which plugin code is running. It is never inherited by other
     * threads.
     */
    private static final ScopedValue<Store> STORE = ScopedValue.newInstance();

    private final String name;
    private final Duration timeout;
    private final PluginInvoker invoker;
    private final ScheduledThreadPoolExecutor deadlines;

    public PluginRunner(String name, Duration timeout) {
        this.name = name;
        this.timeout = timeout;
        this.invoker = new PluginInvoker("service", name, timeout, MAX_CONCURRENT_INVOCATIONS);
        this.deadlines =
                new ScheduledThreadPoolExecutor(
                        1, PluginInvoker.threads("service-deadlines-" + name + "-"));
        deadlines.setRemoveOnCancelPolicy(true);
    }

    /** Returns the store to inject. */
    public static Store currentStore() {
        return STORE.orElseThrow(() ->
                new IllegalStateException(
                        "a Store can be injected only into a class that is instantiated for each call"));
    }

    /** Returns whether this thread is running plugin code for the call of another store. */
    static boolean isInOtherCall(Store store) {
        return STORE.isBound() && STORE.get() != store;
    }

    /**
     * Runs plugin code during start-up, on this thread, with a store that rejects every operation.
     */
    public static <T> T runWithoutCall(Supplier<T> code) {
        Store unusable =
                (Store)
                        Proxy.newProxyInstance(
                                Store.class.getClassLoader(),
                                new Class<?>[] {Store.class},
                                (proxy, method, arguments) ->
                                        switch (method.getName()) {
                                            case "hashCode" -> System.identityHashCode(proxy);
                                            case "equals" -> proxy == arguments[0];
                                            case "toString" -> "unusable store";
                                            default ->
                                                    throw new IllegalStateException(
                                                            "a constructor must not use the Store");
                                        });
        return ScopedValue.where(STORE, unusable).call(code::get);
    }

    /**
     * Starts plugin code for a call.
     *
     * @return OK, the status with which the plugin rejected the call, or that of its failure
     */
    CompletableFuture<Status> run(String operation, Store store, Runnable code) {
        return invoker.invoke(
                        operation,
                        () -> {
                            try {
                                ScopedValue.where(STORE, store).run(code);
                                return Status.OK;
                            } catch (StoreException | StatusRuntimeException rejection) {
                                return Statuses.of(rejection);
                            }
                        })
                .exceptionally(failure -> Statuses.of(failure).withCause(failure));
    }

    /**
     * Logs that the plugin has returned from a method but has not responded in time, and returns
     * the status.
     */
    public Status reportNoResponse(String operation) {
        var _ =
                invoker.invoke(
                        operation,
                        () -> {
                            throw new TimeoutException(
                                    "no response within " + timeout.toMillis() + " ms");
                        });
        return timedOut();
    }

    /** Returns the status of a call for which the plugin took too long. */
    public Status timedOut() {
        return Statuses.of(
                new PluginFailureException(
                        "service", name, PluginFailureException.Reason.TIMED_OUT, null));
    }

    public Duration timeout() {
        return timeout;
    }

    /** Returns the scheduler for gRPC contexts, which runs the plugin's cancellation listeners. */
    public ScheduledExecutorService deadlines() {
        return deadlines;
    }

    /** Closes an object of the plugin. Waits at most for the timeout, and logs a failure. */
    public void closeDependency(AutoCloseable dependency) {
        var _ =
                invoker.invoke(
                                "close",
                                () -> {
                                    dependency.close();
                                    return true;
                                })
                        .exceptionally(failure -> false)
                        .join();
    }

    @Override
    public void close() {
        invoker.close();
        deadlines.shutdownNow();
    }
}
