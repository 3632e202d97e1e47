/** Texts that all parts of the project read and write alike: JSON, Go's forms, log fields. */
module io.quorate.api.common {
    requires tools.jackson.core;

    exports io.quorate.api.common;
}
