package io.quorate.api.client.call;

import io.quorate.api.client.rpc.RpcClient;
import io.quorate.api.common.ContextLoaders;

import java.util.concurrent.Executor;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.ThreadFactory;

/** The threads that run code of the application, which may block and throw. Thread-safe. */
public final class Callbacks {
    private static final System.Logger LOG = System.getLogger("io.quorate.api.client");

    private static final int ASYNC_CALL_THREADS = 16;

    /** On virtual threads, a busy callback would occupy a carrier that an embedded member needs. */
    private static final int MAX_LISTENER_THREADS = 256;

    private static final ThreadFactory CALLBACK_THREADS =
            Thread.ofPlatform().daemon().name("quorate-client-callback").factory();

    /** Its queue has at most one task for each call. */
    private final ExecutorService asyncCalls =
            RpcClient.newThreadPool(ASYNC_CALL_THREADS, CALLBACK_THREADS);

    /** Has a thread for each running listener, so that none delays the report of a lost lease. */
    private final ExecutorService listeners = newListenerPool();

    /** One lost session can start a listener for each of its locks. */
    private static ExecutorService newListenerPool() {
        var pool = RpcClient.newThreadPool(Integer.MAX_VALUE, CALLBACK_THREADS);
        ThreadFactory overflow =
                ContextLoaders.ofCaller(
                        Thread.ofVirtual().name("quorate-client-callback").factory());
        pool.setMaximumPoolSize(MAX_LISTENER_THREADS);
        pool.setRejectedExecutionHandler((task, full) -> overflow.newThread(task).start());
        return pool;
    }

    /** Returns the executor for the stages of asynchronous calls. */
    public Executor asyncCalls() {
        return asyncCalls;
    }

    /** Returns an executor that gives each task a dedicated thread. */
    public Executor listeners() {
        return listeners;
    }

    /** Runs a listener on a dedicated thread, and logs its failure. */
    public void call(Runnable listener) {
        listeners.execute(() -> run(listener));
    }

    /** Runs a listener on this thread, and logs its failure. */
    public static void run(Runnable listener) {
        try {
            listener.run();
        } catch (RuntimeException | Error e) {
            LOG.log(System.Logger.Level.ERROR, "a listener has failed", e);
        }
    }

    /** Lets the threads exit. Later tasks still run. */
    public void shutDown() {
        asyncCalls.shutdown();
        listeners.shutdown();
    }
}
