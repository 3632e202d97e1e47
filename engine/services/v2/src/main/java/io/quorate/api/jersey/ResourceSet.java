package io.quorate.api.jersey;

import java.util.List;

/**
 * A set of Jakarta REST resources and their collaborators.
 *
 * @param classes the classes annotated with {@code @Path}, instantiated for each request
 * @param providers filters and exception mappers
 * @param dependencies objects that are injected with {@code @Inject}, matched by their concrete
 *     class
 * @param fastPath tried before Jersey
 */
public record ResourceSet(
        List<Class<?>> classes,
        List<Object> providers,
        List<Object> dependencies,
        FastPath fastPath) {}
