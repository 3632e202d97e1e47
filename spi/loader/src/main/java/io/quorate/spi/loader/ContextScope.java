package io.quorate.spi.loader;

import org.jspecify.annotations.Nullable;

/** Sets the context class loader of the current thread, until the same thread closes the scope. */
public final class ContextScope implements AutoCloseable {
    private final @Nullable ClassLoader previous = Thread.currentThread().getContextClassLoader();

    private ContextScope() {}

    static ContextScope enter(ClassLoader loader) {
        var scope = new ContextScope();
        Thread.currentThread().setContextClassLoader(loader);
        return scope;
    }

    /** Enters the context of a plugin, for code that calls it other than through an SPI. */
    public static ContextScope of(Object provider) {
        return enter(ContextProxy.targetClass(provider).getClassLoader());
    }

    @Override
    public void close() {
        Thread.currentThread().setContextClassLoader(previous);
    }
}
