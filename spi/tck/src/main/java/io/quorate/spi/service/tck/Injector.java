package io.quorate.spi.service.tck;

import io.quorate.spi.service.ServiceSet;
import io.quorate.spi.service.Store;

import jakarta.inject.Inject;

import java.lang.reflect.Constructor;
import java.lang.reflect.InvocationTargetException;
import java.lang.reflect.Modifier;
import java.util.Arrays;
import java.util.List;

/** Constructor injection by the rules of {@link ServiceSet}. */
final class Injector {
    private Injector() {}

    static <T> T create(Class<T> type, Store store, List<Object> dependencies) {
        if (!Modifier.isPublic(type.getModifiers())) {
            throw new AssertionError(type.getName() + " must be public");
        }
        Constructor<?> constructor = constructor(type);
        Object[] arguments =
                Arrays.stream(constructor.getParameterTypes())
                        .map(parameter ->
                                parameter == Store.class
                                        ? store
                                        : dependency(type, parameter, dependencies))
                        .toArray();
        try {
            return type.cast(constructor.newInstance(arguments));
        } catch (InvocationTargetException e) {
            throw new AssertionError(
                    "the constructor of " + type.getName() + " has failed", e.getCause());
        } catch (ReflectiveOperationException e) {
            throw new AssertionError(
                    type.getName() + " cannot be instantiated; is its package open?", e);
        }
    }

    static Constructor<?> constructor(Class<?> type) {
        List<Constructor<?>> all = List.of(type.getConstructors());
        List<Constructor<?>> annotated =
                all.stream()
                        .filter(candidate -> candidate.isAnnotationPresent(Inject.class))
                        .toList();
        List<Constructor<?>> candidates =
                annotated.isEmpty()
                        ? all.stream()
                                .filter(candidate -> candidate.getParameterCount() == 0)
                                .toList()
                        : annotated;
        if (candidates.size() != 1) {
            throw new AssertionError(
                    type.getName()
                            + " needs one public constructor that has @Inject or no parameters");
        }
        return candidates.getFirst();
    }

    private static Object dependency(Class<?> owner, Class<?> type, List<Object> dependencies) {
        return dependencies.stream()
                .filter(dependency -> dependency.getClass() == type)
                .findFirst()
                .orElseThrow(() ->
                        new AssertionError(
                                owner.getName()
                                        + " needs a "
                                        + type.getName()
                                        + ", which is not the class of any dependency"));
    }
}
