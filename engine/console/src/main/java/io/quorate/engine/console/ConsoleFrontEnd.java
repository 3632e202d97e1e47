package io.quorate.engine.console;

import io.quorate.api.grpc.HttpCall;
import io.quorate.api.grpc.HttpCalls;
import io.quorate.api.grpc.HttpReply;
import io.quorate.api.grpc.HttpRequest;
import io.quorate.engine.front.FrontEnd;
import io.quorate.engine.front.Host;

/** How a server finds the console. Nothing else of it is loaded before the first request. */
public final class ConsoleFrontEnd implements FrontEnd {
    static final String PATH = "/console";

    @Override
    public String name() {
        return "console";
    }

    @Override
    public boolean followsCors() {
        return false;
    }

    @Override
    public HttpCalls open(Host host) {
        return new HttpCalls() {
            private Console console;

            @Override
            public boolean serves(HttpRequest request) {
                return request.path().equals(PATH) || request.path().startsWith(PATH + "/");
            }

            @Override
            public HttpCall open(HttpRequest request, HttpReply reply) {
                return console().open(request, reply);
            }

            private synchronized Console console() {
                if (console == null) console = new Console(host);
                return console;
            }
        };
    }
}
