import org.jspecify.annotations.NullMarked;

/** The web console, served under {@code /console}. */
@NullMarked
module io.quorate.engine.service.console {
    requires static transitive org.jspecify;
    requires io.quorate.api.common;
    requires io.quorate.engine.service;

    provides io.quorate.engine.service.extension.HttpExtension with
            io.quorate.engine.service.console.ConsoleExtension;
}
