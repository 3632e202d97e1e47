package io.quorate.spi.toolkit;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.quorate.spi.storage.HardState;
import io.quorate.spi.storage.LogIdentity;
import io.quorate.spi.storage.LogPosition;
import io.quorate.spi.storage.RaftLog;
import io.quorate.spi.storage.RaftLogDecorator;
import io.quorate.spi.storage.StateStore;
import io.quorate.spi.storage.StateStoreDecorator;

import org.junit.jupiter.api.Test;

import java.lang.reflect.Array;
import java.lang.reflect.Method;
import java.lang.reflect.Proxy;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Set;

/**
 * Verifies that the decorators forward every interface method, including default methods that are
 * added later.
 */
class ForwardingTest {
    private final List<String> calls = new ArrayList<>();

    @Test
    void forwardsEveryRaftLogMethod() throws ReflectiveOperationException {
        assertForwardsAllMethods(
                RaftLog.class, new ForwardingRaftLog(recordingProxy(RaftLog.class)) {});
    }

    @Test
    void forwardsEveryStateStoreMethod() throws ReflectiveOperationException {
        assertForwardsAllMethods(
                StateStore.class, new ForwardingStateStore(recordingProxy(StateStore.class)) {});
    }

    /** A method that could carry entries or records must be left to the decorator. */
    @Test
    void storageDecoratorsForwardNoMethodThatCarriesData() {
        Set<Class<?>> harmless =
                Set.of(
                        void.class,
                        long.class,
                        HardState.class,
                        LogIdentity.class,
                        LogPosition.class);
        for (Class<?> base : List.of(RaftLogDecorator.class, StateStoreDecorator.class)) {
            assertEquals(Object.class, base.getSuperclass());
            for (Method method : base.getDeclaredMethods()) {
                if (method.isSynthetic() || method.getName().equals("delegate")) continue;
                assertTrue(
                        harmless.contains(method.getReturnType())
                                && harmless.containsAll(List.of(method.getParameterTypes())),
                        method::toString);
            }
        }
    }

    private <T> T recordingProxy(Class<T> type) {
        return type.cast(
                Proxy.newProxyInstance(
                        type.getClassLoader(),
                        new Class<?>[] {type},
                        (proxy, method, arguments) -> {
                            calls.add(signature(method));
                            return defaultValue(method.getReturnType());
                        }));
    }

    private void assertForwardsAllMethods(Class<?> type, Object wrapper)
            throws ReflectiveOperationException {
        for (Method method : type.getMethods()) {
            calls.clear();
            Object[] arguments =
                    Arrays.stream(method.getParameterTypes())
                            .map(ForwardingTest::defaultValue)
                            .toArray();
            method.invoke(wrapper, arguments);
            assertEquals(List.of(signature(method)), calls);
        }
    }

    private static String signature(Method method) {
        return method.getName() + Arrays.toString(method.getParameterTypes());
    }

    /** Returns the default value of a type: 0, false or null. */
    private static Object defaultValue(Class<?> type) {
        return type == void.class ? null : Array.get(Array.newInstance(type, 1), 0);
    }
}
