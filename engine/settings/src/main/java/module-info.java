import org.jspecify.annotations.NullMarked;

/** The declarations of the server's flags: names, defaults, checks and help texts. */
@NullMarked
module io.quorate.engine.settings {
    requires static transitive org.jspecify;
    requires transitive io.quorate.api.common;

    exports io.quorate.engine.settings;
}
