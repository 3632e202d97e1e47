package io.quorate.engine.service.console;

import io.quorate.api.http.HttpHandler;
import io.quorate.api.http.HttpRequest;
import io.quorate.api.http.HttpRequestListener;
import io.quorate.api.http.HttpResponseWriter;
import io.quorate.engine.service.extension.ExtensionHost;
import io.quorate.engine.service.extension.HttpExtension;

import org.jspecify.annotations.Nullable;

/**
 * Registers the console as an HTTP extension. The rest of the console is loaded on the first
 * request.
 */
public final class ConsoleExtension implements HttpExtension {
    static final String PATH = "/console";

    @Override
    public String name() {
        return "console";
    }

    @Override
    public boolean allowsCors() {
        return false;
    }

    @Override
    public HttpHandler open(ExtensionHost host) {
        return new HttpHandler() {
            private @Nullable ConsoleRouter router;

            @Override
            public boolean canHandle(HttpRequest request) {
                return request.path().equals(PATH) || request.path().startsWith(PATH + "/");
            }

            @Override
            public HttpRequestListener open(
                    HttpRequest request, HttpResponseWriter responseWriter) {
                return router().open(request, responseWriter);
            }

            private synchronized ConsoleRouter router() {
                if (router == null) router = new ConsoleRouter(host);
                return router;
            }
        };
    }
}
