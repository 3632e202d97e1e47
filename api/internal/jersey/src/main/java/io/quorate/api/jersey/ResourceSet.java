package io.quorate.api.jersey;

import java.util.List;

/**
 * Resources of Jakarta REST, and what belongs to them.
 *
 * @param classes with {@code @Path}; one is made for each request
 * @param providers filters, and mappers of exceptions
 * @param dependencies that the resources get where they ask for their classes with {@code @Inject}
 * @param fastPath is asked first
 */
public record ResourceSet(
        List<Class<?>> classes,
        List<Object> providers,
        List<Object> dependencies,
        FastPath fastPath) {}
