import org.jspecify.annotations.NullMarked;

/** The JSON mappings of the v3 API. */
@NullMarked
module io.quorate.api.json {
    requires static transitive org.jspecify;
    requires transitive io.quorate.api.proto;
    requires transitive io.quorate.api.common;

    exports io.quorate.api.json;
}
