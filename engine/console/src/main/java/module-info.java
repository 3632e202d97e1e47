/** The console: pages for people, served by the member below {@code /console}. */
module io.quorate.engine.console {
    requires io.quorate.api.text;
    requires io.quorate.engine.front;

    provides io.quorate.engine.front.FrontEnd with
            io.quorate.engine.console.ConsoleFrontEnd;
}
