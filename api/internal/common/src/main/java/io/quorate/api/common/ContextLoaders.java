package io.quorate.api.common;

import java.util.concurrent.ThreadFactory;

/** Selects the context class loader of threads that run the code of an application or a plugin. */
public final class ContextLoaders {
    private ContextLoaders() {}

    /**
     * Returns a factory whose threads have the caller's current context class loader. By default, a
     * pool's thread has the loader of whichever thread submitted the task that started it.
     */
    public static ThreadFactory ofCaller(ThreadFactory factory) {
        ClassLoader loader = Thread.currentThread().getContextClassLoader();
        return task -> {
            Thread thread = factory.newThread(task);
            thread.setContextClassLoader(loader);
            return thread;
        };
    }
}
