package io.quorate.spi.loader;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertSame;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.quorate.spi.admission.AdmissionProvider;
import io.quorate.spi.audit.AuditProvider;
import io.quorate.spi.authentication.AuthenticationProvider;
import io.quorate.spi.backup.BackupStoreProvider;
import io.quorate.spi.discovery.DiscoveryProvider;
import io.quorate.spi.storage.FileIo;
import io.quorate.spi.storage.RaftLog;
import io.quorate.spi.storage.RaftLogDecorator;
import io.quorate.spi.storage.StateStore;
import io.quorate.spi.storage.StateStoreDecorator;
import io.quorate.spi.storage.StorageDecoratorProvider;
import io.quorate.spi.storage.StorageProvider;
import io.quorate.spi.transport.TransportProvider;
import io.quorate.spi.witness.WitnessStoreProvider;

import org.junit.jupiter.api.Test;

import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.lang.reflect.Array;
import java.lang.reflect.Method;
import java.lang.reflect.Modifier;
import java.lang.reflect.ParameterizedType;
import java.lang.reflect.Proxy;
import java.lang.reflect.Type;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeSet;
import java.util.concurrent.Callable;
import java.util.concurrent.CompletableFuture;

class ContextProxyTest {
    private static final ClassLoader SERVER = ApiClassLoader.HOST;
    private static final ClassLoader PLUGIN = new ClassLoader("plugin", null) {};
    private static final Set<Class<?>> WITHOUT_CONTEXT =
            Set.of(List.class, Map.class, Set.class, Path.class, FileIo.class);

    private final Set<String> calls = new TreeSet<>();
    private final Set<String> callsInWrongContext = new TreeSet<>();
    private final List<Runnable> completions = new ArrayList<>();

    /** Follows the signatures, so it also covers the methods and types that an SPI gains. */
    @Test
    void everyReachableMethodRunsInTheContextOfItsSide() throws Exception {
        for (Class<?> type :
                List.of(
                        AdmissionProvider.class,
                        AuditProvider.class,
                        AuthenticationProvider.class,
                        BackupStoreProvider.class,
                        DiscoveryProvider.class,
                        StorageProvider.class,
                        StorageDecoratorProvider.class,
                        TransportProvider.class,
                        WitnessStoreProvider.class)) {
            callAll(type, provider(type), SERVER);
        }
        completions.forEach(Runnable::run);

        assertEquals(Set.of(), callsInWrongContext);
        for (String call :
                List.of(
                        "plugin Cursor.next",
                        "server Cursor.next",
                        "plugin Runnable.run",
                        "plugin MembershipSource.desired",
                        "plugin BackupDecorator.encode",
                        "plugin read",
                        "plugin write",
                        "plugin stage",
                        "server stage")) {
            assertTrue(calls.contains(call), call + " is not in " + calls);
        }
    }

    @Test
    void exceptionPropagatesUnchangedAndContextIsRestored() {
        var failure = new IOException();
        Callable<?> target =
                () -> {
                    throw failure;
                };
        Callable<?> proxy = ContextProxy.wrap(Callable.class, target, PLUGIN);
        assertSame(failure, assertThrows(IOException.class, proxy::call));
        assertSame(SERVER, Thread.currentThread().getContextClassLoader());
        assertTrue(List.of(proxy).contains(proxy));
    }

    private <P> P provider(Class<P> type) {
        return ContextProxy.wrap(type, type.cast(create(type, PLUGIN)), PLUGIN);
    }

    private void record(ClassLoader side, String method) {
        String call = (side == PLUGIN ? "plugin " : "server ") + method;
        calls.add(call);
        if (Thread.currentThread().getContextClassLoader() != side) callsInWrongContext.add(call);
    }

    /** Makes every call that one side can make on a value of the other. */
    private void callAll(Type type, Object value, ClassLoader side) throws Exception {
        switch (value) {
            case null -> {}
            case Optional<?> optional -> callAll(elementType(type), optional.orElse(null), side);
            case CompletableFuture<?> future -> future.thenRun(() -> record(side, "stage"));
            case InputStream in -> in.read(new byte[1]);
            case OutputStream out -> out.write(new byte[1]);
            default -> {
                for (Method method : rawType(type).getMethods()) {
                    if (Modifier.isStatic(method.getModifiers())
                            || method.getDeclaringClass() == Object.class) continue;
                    Object[] arguments =
                            Arrays.stream(method.getGenericParameterTypes())
                                    .map(parameter -> create(parameter, side))
                                    .toArray();
                    callAll(method.getGenericReturnType(), method.invoke(value, arguments), side);
                }
            }
        }
    }

    /** Returns an object of one side that records its calls, or a default value for plain data. */
    private Object create(Type type, ClassLoader side) {
        Class<?> raw = rawType(type);
        if (raw == void.class || raw.isArray() || raw.isSealed() || WITHOUT_CONTEXT.contains(raw)) {
            return null;
        }
        if (raw.isPrimitive()) return Array.get(Array.newInstance(raw, 1), 0);
        if (raw == Optional.class) return Optional.ofNullable(create(elementType(type), side));
        if (raw == RaftLogDecorator.class) {
            return new ContextAdapters.Log((RaftLog) create(RaftLog.class, side));
        }
        if (raw == StateStoreDecorator.class) {
            return new ContextAdapters.State((StateStore) create(StateStore.class, side));
        }
        if (raw == CompletableFuture.class) {
            var future = new CompletableFuture<>();
            completions.add(() -> {
                try (var _ = ContextScope.enter(side)) {
                    future.complete(null);
                }
            });
            return future;
        }
        if (raw == InputStream.class) {
            return new InputStream() {
                @Override
                public int read() {
                    record(side, "read");
                    return 0;
                }
            };
        }
        if (raw == OutputStream.class) {
            return new OutputStream() {
                @Override
                public void write(int b) {
                    record(side, "write");
                }
            };
        }
        if (!Modifier.isAbstract(raw.getModifiers())) return null;
        // Fails for a new abstract class, which needs an adapter.
        return Proxy.newProxyInstance(
                SERVER,
                new Class<?>[] {raw},
                (_, method, arguments) -> {
                    for (int i = 0; i < method.getParameterCount(); i++) {
                        callAll(method.getGenericParameterTypes()[i], arguments[i], side);
                    }
                    record(side, raw.getSimpleName() + "." + method.getName());
                    return create(method.getGenericReturnType(), side);
                });
    }

    private static Type elementType(Type type) {
        return ((ParameterizedType) type).getActualTypeArguments()[0];
    }

    private static Class<?> rawType(Type type) {
        return switch (type) {
            case Class<?> raw -> raw;
            case ParameterizedType generic -> rawType(generic.getRawType());
            default -> Object.class;
        };
    }
}
