import org.jspecify.annotations.NullMarked;

/**
 * Utilities shared by all modules: URLs, Go-compatible value formats, JSON, metrics, memory
 * accounting and durable file operations.
 */
@NullMarked
module io.quorate.api.common {
    requires static transitive org.jspecify;
    requires tools.jackson.core;

    exports io.quorate.api.common;
    exports io.quorate.api.common.memory;
    exports io.quorate.api.metrics;
    exports io.quorate.api.optional;

    uses io.quorate.api.optional.CertificateGenerator;
    uses io.quorate.api.optional.OptionalLibrary;
    uses io.quorate.api.optional.TokenKeys;
}
