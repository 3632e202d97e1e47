import org.jspecify.annotations.NullMarked;

/**
 * Utilities shared by all modules: URLs, Go-compatible value formats, JSON and durable file
 * operations.
 */
@NullMarked
module io.quorate.api.common {
    requires static transitive org.jspecify;
    requires tools.jackson.core;

    exports io.quorate.api.common;
}
