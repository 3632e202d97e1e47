package io.quorate.api.rest;

import java.util.List;

/**
 * Resources of Jakarta REST, and what belongs to them.
 *
 * @param classes with {@code @Path}; one is made for each request
 * @param providers filters, and mappers of exceptions
 * @param parts that the resources get where they ask for their classes with {@code @Inject}
 * @param shortcut is asked first
 */
public record Resources(
        List<Class<?>> classes, List<Object> providers, List<Object> parts, Shortcut shortcut) {}
