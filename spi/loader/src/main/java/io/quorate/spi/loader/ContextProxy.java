package io.quorate.spi.loader;

import io.quorate.spi.storage.FileIo;
import io.quorate.spi.storage.RaftLog;
import io.quorate.spi.storage.RaftLogDecorator;
import io.quorate.spi.storage.StateStore;
import io.quorate.spi.storage.StateStoreDecorator;

import org.jspecify.annotations.Nullable;

import java.io.InputStream;
import java.io.OutputStream;
import java.lang.reflect.InvocationHandler;
import java.lang.reflect.InvocationTargetException;
import java.lang.reflect.Method;
import java.lang.reflect.ParameterizedType;
import java.lang.reflect.Proxy;
import java.lang.reflect.Type;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.Executor;
import java.util.function.Supplier;

/**
 * Runs each call between the server and a plugin with the context class loader of the side that is
 * called. Threads that are started during the call inherit it. Thread-safe.
 *
 * <p>Arguments and results through which further calls can be made are wrapped in turn, according
 * to their declared types. Wrapping a provider therefore covers its stores and their cursors, the
 * tasks that it submits to the server's executor, and its calls back into the server.
 */
public final class ContextProxy implements InvocationHandler {
    private static final Set<Class<?>> JDK_CALLBACKS =
            Set.of(Executor.class, Runnable.class, Supplier.class);
    private static final Wrapper UNCHANGED = (value, _, _) -> value;

    /** Has an entry for each SPI method at most. */
    private static final Map<Method, Signature> SIGNATURES = new ConcurrentHashMap<>();

    private final Object target;
    private final ClassLoader owner;
    private final ClassLoader caller;

    /** Prepares a value of one side for use by the other. */
    private interface Wrapper {
        Object wrap(Object value, ClassLoader owner, ClassLoader receiver);
    }

    private record Signature(List<Wrapper> parameters, Wrapper result) {
        static Signature of(Method method) {
            return new Signature(
                    Arrays.stream(method.getGenericParameterTypes())
                            .map(ContextProxy::wrapperFor)
                            .toList(),
                    wrapperFor(method.getGenericReturnType()));
        }
    }

    private ContextProxy(Object target, ClassLoader owner, ClassLoader caller) {
        this.target = target;
        this.owner = owner;
        this.caller = caller;
    }

    /** Wraps an object of a plugin for the server. */
    static <T> T wrap(Class<T> type, T target, ClassLoader plugin) {
        return proxy(type, target, plugin, ApiClassLoader.HOST);
    }

    /** Returns the class of the object behind a proxy, or else that of the object itself. */
    public static Class<?> targetClass(Object object) {
        return unwrap(object).getClass();
    }

    private static Object unwrap(Object object) {
        return Proxy.isProxyClass(object.getClass())
                        && Proxy.getInvocationHandler(object) instanceof ContextProxy handler
                ? handler.target
                : object;
    }

    private static <T> T proxy(
            Class<T> type, Object target, ClassLoader owner, ClassLoader caller) {
        return type.cast(
                Proxy.newProxyInstance(
                        ApiClassLoader.HOST,
                        new Class<?>[] {type},
                        new ContextProxy(target, owner, caller)));
    }

    @Override
    public @Nullable Object invoke(
            Object proxy, Method method, @Nullable Object @Nullable [] arguments) throws Throwable {
        Signature signature = SIGNATURES.get(method);
        if (signature == null) signature = SIGNATURES.computeIfAbsent(method, Signature::of);
        for (int i = 0; arguments != null && i < arguments.length; i++) {
            Object argument = arguments[i];
            if (argument != null) {
                arguments[i] = signature.parameters.get(i).wrap(argument, caller, owner);
            }
        }
        try (var _ = ContextScope.enter(owner)) {
            Object result = method.invoke(target, arguments);
            return result == null ? null : signature.result.wrap(result, owner, caller);
        } catch (InvocationTargetException e) {
            throw e.getTargetException();
        }
    }

    private static Wrapper wrapperFor(Type type) {
        return switch (type) {
            case ParameterizedType generic when generic.getRawType() == Optional.class -> {
                Wrapper element = wrapperFor(generic.getActualTypeArguments()[0]);
                yield element == UNCHANGED
                        ? UNCHANGED
                        : (value, owner, receiver) ->
                                ((Optional<?>) value)
                                        .map(present -> element.wrap(present, owner, receiver));
            }
            case ParameterizedType generic -> wrapperFor(generic.getRawType());
            case Class<?> raw -> wrapperForClass(raw);
            default -> UNCHANGED;
        };
    }

    private static Wrapper wrapperForClass(Class<?> type) {
        // The parameter of equals.
        if (type == Object.class) return (value, _, _) -> unwrap(value);
        if (type == CompletableFuture.class) {
            return (value, _, receiver) -> relay((CompletableFuture<?>) value, receiver);
        }
        if (type == InputStream.class) {
            return (value, owner, _) -> new ContextAdapters.Input((InputStream) value, owner);
        }
        if (type == OutputStream.class) {
            return (value, owner, _) -> new ContextAdapters.Output((OutputStream) value, owner);
        }
        if (type == RaftLogDecorator.class) {
            return (value, owner, receiver) ->
                    new ContextAdapters.Log(proxy(RaftLog.class, value, owner, receiver));
        }
        if (type == StateStoreDecorator.class) {
            return (value, owner, receiver) ->
                    new ContextAdapters.State(proxy(StateStore.class, value, owner, receiver));
        }
        // Sealed interfaces are data, and FileIo only makes system calls.
        boolean isSpi =
                type.isInterface()
                        && type.getName().startsWith(PluginJar.SPI_PREFIX)
                        && !type.isSealed()
                        && type != FileIo.class;
        return isSpi || JDK_CALLBACKS.contains(type)
                ? (value, owner, receiver) -> proxy(type, value, owner, receiver)
                : UNCHANGED;
    }

    /** Returns a future whose dependent stages run in the receiver's context. */
    private static <T> CompletableFuture<T> relay(
            CompletableFuture<T> future, ClassLoader receiver) {
        if (future.isDone()) return future;
        var relayed = new CompletableFuture<T>();
        var _ =
                future.whenComplete((value, failure) -> {
                    try (var _ = ContextScope.enter(receiver)) {
                        if (failure == null) relayed.complete(value);
                        else relayed.completeExceptionally(failure);
                    }
                });
        return relayed;
    }
}
