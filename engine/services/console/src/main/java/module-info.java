/** The console: pages for people, served by the member below {@code /console}. */
module io.quorate.engine.service.console {
    requires io.quorate.api.common;
    requires io.quorate.engine.service;

    provides io.quorate.engine.service.extension.HttpExtension with
            io.quorate.engine.service.console.ConsoleExtension;
}
