package io.quorate.spi.plugin;

import java.lang.annotation.Documented;
import java.lang.annotation.ElementType;
import java.lang.annotation.Retention;
import java.lang.annotation.RetentionPolicy;
import java.lang.annotation.Target;

/**
 * Marks an API that may change or be removed in any release. Every exported API without this
 * annotation is {@link Stable}. See the package documentation for the versioning rules.
 */
@Documented
@Retention(RetentionPolicy.RUNTIME)
@Target({ElementType.TYPE, ElementType.METHOD, ElementType.FIELD, ElementType.CONSTRUCTOR})
public @interface Experimental {
    /**
     * The SPI version, such as {@code 1.1}, by which the API must be either stabilized or removed.
     */
    String until();
}
