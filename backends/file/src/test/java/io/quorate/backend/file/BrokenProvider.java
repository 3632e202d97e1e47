package io.quorate.backend.file;

import io.quorate.spi.storage.LogEntry;
import io.quorate.spi.storage.RaftLog;
import io.quorate.spi.storage.StateStore;
import io.quorate.spi.storage.StorageEnv;
import io.quorate.spi.storage.StorageProvider;
import io.quorate.spi.storage.WriteBatch;

import java.lang.reflect.InvocationTargetException;
import java.lang.reflect.Method;
import java.lang.reflect.Proxy;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.Queue;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.atomic.AtomicInteger;

/**
 * The file backend with the {@link StorageBug} that a system property names, so that the TCK's
 * child processes have the same bug. Every SPI object that enters or leaves the backend is proxied.
 */
public final class BrokenProvider extends FaultyBackends.DelegatingProvider {
    static final String PROPERTY = "quorate.storage.bug";

    private final StorageBug bug = StorageBug.valueOf(System.getProperty(PROPERTY));
    private final StorageProvider backend =
            (StorageProvider) wrap(StorageProvider.class, new FileStorageProvider());
    private final AtomicInteger calls = new AtomicInteger();
    private final Map<String, AtomicInteger> runningCalls = new ConcurrentHashMap<>();
    private final Queue<Runnable> closeActions = new ConcurrentLinkedQueue<>();
    private volatile boolean skipsFsync;
    private volatile StateStore store;
    private volatile Path directory;

    @Override
    public Capabilities capabilities() {
        return backend.capabilities();
    }

    @Override
    public RaftLog openLog(StorageEnv env) {
        return backend.openLog((StorageEnv) wrap(StorageEnv.class, env));
    }

    @Override
    public StateStore openState(StorageEnv env) {
        return backend.openState((StorageEnv) wrap(StorageEnv.class, env));
    }

    private Object wrap(Class<?> type, Object target) {
        if (!type.isInterface() || type.getPackage() != StateStore.class.getPackage()) {
            return target;
        }
        if (target instanceof StateStore opened) store = opened;
        if (target instanceof StorageEnv env) directory = env.directory();
        return Proxy.newProxyInstance(
                type.getClassLoader(),
                new Class<?>[] {type},
                (_, method, arguments) -> {
                    if (skipsFsync && method.getName().startsWith("sync")) return null;
                    String name = type.getSimpleName() + "." + method.getName();
                    if (name.equals("StateStore.close") || name.equals("RaftLog.close")) {
                        while (!closeActions.isEmpty()) closeActions.remove().run();
                    }
                    return wrap(
                            method.getReturnType(),
                            invoke(name, new Call(target, method, arguments)));
                });
    }

    private Object invoke(String name, Call call) throws Throwable {
        running(name).incrementAndGet();
        try {
            return bug.methods.matcher(name).matches() ? bug.behavior.apply(call) : call.proceed();
        } finally {
            running(name).decrementAndGet();
        }
    }

    private AtomicInteger running(String name) {
        return runningCalls.computeIfAbsent(name, _ -> new AtomicInteger());
    }

    /** Replaces a method of the backend. */
    interface Behavior {
        Object apply(Call call) throws Throwable;
    }

    /** An intercepted call. Its accessors return the backend's objects, without the bug. */
    final class Call {
        final Object target;
        final Object[] arguments;
        private final Method method;

        private Call(Object target, Method method, Object[] arguments) {
            this.target = target;
            this.method = method;
            this.arguments = arguments;
        }

        RaftLog log() {
            return (RaftLog) target;
        }

        StateStore store() {
            return store;
        }

        Path directory() {
            return directory;
        }

        List<LogEntry> entries() {
            return ((List<?>) arguments[0]).stream().map(LogEntry.class::cast).toList();
        }

        List<WriteBatch.Op> ops() {
            return ((WriteBatch) arguments[0]).ops();
        }

        /** Returns a counter that all calls on this provider share. */
        AtomicInteger counter() {
            return calls;
        }

        boolean is(String methodName) {
            return method.getName().equals(methodName);
        }

        /** Returns whether a method, such as {@code StateStore.defragment}, is being called. */
        boolean overlaps(String name) {
            return running(name).get() > 0;
        }

        /** Proceeds, and does damage just before the close, so that only a reopen shows it. */
        Object damagingOnClose(Runnable damage) throws Throwable {
            closeActions.add(damage);
            return proceed();
        }

        Object proceed() throws Throwable {
            return proceedOn(target);
        }

        Object proceedOn(Object other) throws Throwable {
            try {
                return method.invoke(other, arguments);
            } catch (InvocationTargetException e) {
                throw e.getCause();
            }
        }

        Object with(int index, Object argument) throws Throwable {
            arguments[index] = argument;
            return proceed();
        }

        /** Proceeds, and skips every fsync from now on if the condition holds. */
        Object withoutFsyncIf(boolean condition) throws Throwable {
            if (condition) skipsFsync = true;
            return proceed();
        }

        /** Proceeds, and replaces a failure of the call or of its future. */
        Object on(Class<? extends Throwable> type, Behavior fallback) throws Throwable {
            try {
                Object result = proceed();
                if (result instanceof CompletableFuture<?> future) future.join();
                return result;
            } catch (RuntimeException e) {
                if (type.isInstance(e) || type.isInstance(e.getCause())) {
                    return fallback.apply(this);
                }
                throw e;
            }
        }
    }
}
