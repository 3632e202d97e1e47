package io.quorate.spi.plugin;

import java.lang.annotation.Documented;
import java.lang.annotation.ElementType;
import java.lang.annotation.Retention;
import java.lang.annotation.RetentionPolicy;
import java.lang.annotation.Target;

/**
 * Marks a stable API. Within a major version of the SPI, nothing is removed or renamed, and methods
 * added to interfaces have default implementations. See the package documentation for the
 * versioning rules.
 */
@Documented
@Retention(RetentionPolicy.RUNTIME)
@Target(ElementType.TYPE)
public @interface Stable {
    /** The SPI version that introduced the API, such as {@code 1.0}. */
    String since();
}
