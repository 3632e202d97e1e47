package io.quorate.transport.tcp;

import io.quorate.spi.transport.HttpFallback;
import io.quorate.spi.transport.SnapshotBody;
import io.quorate.spi.transport.Transport;
import io.quorate.spi.transport.TransportEnv;
import io.quorate.spi.transport.TransportHandler;
import io.quorate.spi.transport.TransportMetrics;
import io.quorate.spi.transport.TransportProvider;
import io.quorate.spi.transport.TransportTls;

import java.lang.reflect.InvocationTargetException;
import java.lang.reflect.Method;
import java.lang.reflect.Proxy;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;

/**
 * Wraps the TCP transport, and intercepts calls across the SPI in both directions by method name.
 */
final class InterceptedTransport {
    private final Map<String, Interceptor> interceptors;
    private final Map<String, Call> firstCalls = new ConcurrentHashMap<>();
    private final Map<String, Integer> callCounts = new ConcurrentHashMap<>();
    private final Map<Object, Object> cache = new ConcurrentHashMap<>();

    private InterceptedTransport(Map<String, Interceptor> interceptors) {
        this.interceptors = interceptors;
    }

    /** Replaces a call, and returns its result. */
    interface Interceptor {
        Object apply(Call call) throws Exception;
    }

    /** Returns a provider for one transport. */
    static TransportProvider provider(Map<String, Interceptor> interceptors) {
        return new InterceptedTransport(interceptors)
                .wrap(TransportProvider.class, new TcpTransportProvider());
    }

    private <T> T wrap(Class<T> type, Object target) {
        cache.put(type, target);
        return type.cast(
                Proxy.newProxyInstance(
                        type.getClassLoader(),
                        new Class<?>[] {type},
                        (proxy, method, args) -> intercept(new Call(target, method, args))));
    }

    private Object intercept(Call call) throws Exception {
        String name = call.method.getName();
        firstCalls.putIfAbsent(name, call);
        callCounts.merge(name, 1, Integer::sum);
        if (name.equals("open")) {
            call.args[0] = wrap(TransportEnv.class, call.args[0]);
            call.args[1] = wrap(TransportHandler.class, call.args[1]);
        } else if (name.equals("sendSnapshot")) {
            call.args[2] = wrap(SnapshotBody.class, call.args[2]);
        }
        Object result = interceptors.getOrDefault(name, Call::proceed).apply(call);
        return switch (name) {
            case "open" -> wrap(Transport.class, result);
            case "metrics" -> wrap(TransportMetrics.class, result);
            case "tls" -> ((Optional<?>) result).map(tls -> wrap(TransportTls.class, tls));
            case "httpFallback" ->
                    ((Optional<?>) result).map(http -> wrap(HttpFallback.class, http));
            default -> result;
        };
    }

    /** An intercepted call. */
    final class Call {
        private final Object target;
        private final Method method;
        private final Object[] args;

        private Call(Object target, Method method, Object[] args) {
            this.target = target;
            this.method = method;
            this.args = args;
        }

        @SuppressWarnings("unchecked")
        <T> T arg(int index) {
            return (T) args[index];
        }

        @SuppressWarnings("unchecked")
        <T> T proceed() throws Exception {
            try {
                return (T) method.invoke(target, args);
            } catch (InvocationTargetException e) {
                if (e.getCause() instanceof Error error) throw error;
                throw (Exception) e.getCause();
            }
        }

        Object proceedWith(int index, Object argument) throws Exception {
            args[index] = argument;
            return proceed();
        }

        Call withCopiedList(int index) {
            args[index] = List.copyOf((List<?>) args[index]);
            return this;
        }

        /** Queues the call for the transport's one background thread. */
        Future<Object> proceedLater() {
            var executor =
                    (ExecutorService)
                            cache.computeIfAbsent(
                                    ExecutorService.class,
                                    _ ->
                                            Executors.newSingleThreadExecutor(
                                                    Thread.ofVirtual().factory()));
            return executor.submit(() -> proceed());
        }

        /** Returns the first result of this method. */
        Object cached() throws Exception {
            if (!cache.containsKey(method)) cache.put(method, proceed());
            return cache.get(method);
        }

        /** Returns how often this method has been called on this transport. */
        int count() {
            return callCounts.get(method.getName());
        }

        /** Returns the first call of a method on this transport, or null. */
        Call first(String name) {
            return firstCalls.get(name);
        }

        /** Returns the unwrapped instance of an SPI type. */
        <T> T real(Class<T> type) {
            return type.cast(cache.get(type));
        }
    }
}
