package io.quorate.discovery.service;

import io.helidon.http.HeaderNames;
import io.helidon.http.HeaderValues;
import io.helidon.http.Method;
import io.helidon.http.Status;
import io.helidon.webserver.http.HttpRules;
import io.helidon.webserver.http.HttpService;
import io.helidon.webserver.http.ServerRequest;
import io.helidon.webserver.http.ServerResponse;
import io.quorate.api.listener.OriginPolicy;
import io.quorate.api.listener.PlainAnswers;
import io.quorate.discovery.service.Registry.Answer;
import io.quorate.discovery.service.Registry.Request;

import java.io.IOException;
import java.io.InputStream;
import java.io.UncheckedIOException;
import java.net.URLDecoder;
import java.nio.charset.StandardCharsets;
import java.util.HashMap;
import java.util.Map;
import java.util.Optional;
import java.util.function.UnaryOperator;

/** A registry below a path of a web server. Requests for other pages are passed on. */
public final class RegistryPages implements HttpService {
    private static final int FORM_BYTES_MAX = 16 << 10;

    private final Registry registry;
    private final String path;
    private final String url;

    /**
     * @param path where the registry stands, {@code /} or one such as {@code /discovery}
     * @param url of the registry as its clients know it; empty for the one that they ask by
     */
    public RegistryPages(TokenStore store, TokenLimits limits, String path, String url) {
        this.registry = new Registry(store, limits, System::nanoTime);
        this.path = withoutSlash(path);
        this.url = withoutSlash(url);
    }

    private static String withoutSlash(String text) {
        return text.endsWith("/") ? text.substring(0, text.length() - 1) : text;
    }

    @Override
    public void routing(HttpRules rules) {
        rules.any(this::handle);
    }

    private void handle(ServerRequest request, ServerResponse response) {
        String asked = request.path().absolute().path();
        if (asked.equals(path + "/new") && isEmbeddedByPage(request)) {
            PlainAnswers.error(
                    request,
                    response,
                    Status.FORBIDDEN_403,
                    "a web page cannot create a token by GET; use curl");
            return;
        }
        Optional<Answer> answer =
                asked.startsWith(path + "/")
                        ? answer(of(request, asked.substring(path.length())))
                        : Optional.empty();
        if (answer.isEmpty()) {
            response.next();
            return;
        }
        Answer given = answer.get();
        response.status(Status.create(given.status()));
        response.header(given.json() ? PlainAnswers.JSON : PlainAnswers.PLAIN);
        if (given.index() > 0) {
            response.header(HeaderValues.create("X-Etcd-Index", given.index()));
        }
        PlainAnswers.send(request, response, given.body());
    }

    /**
     * {@code /new} creates a token by any method, and origins are not checked for GET and HEAD,
     * which any page can make a browser send. Only a URL that the user entered passes.
     */
    private static boolean isEmbeddedByPage(ServerRequest request) {
        Method method = request.prologue().method();
        UnaryOperator<String> headers = PlainAnswers.headers(request);
        return (method.equals(Method.GET) || method.equals(Method.HEAD))
                && OriginPolicy.isFromBrowser(headers)
                && !headers.apply("sec-fetch-site").equals("none");
    }

    private Optional<Answer> answer(Request request) {
        try {
            return registry.answer(request);
        } catch (TokenStore.Unavailable e) {
            return Optional.of(new Answer(503, false, e.getMessage() + "\n", 0));
        }
    }

    private Request of(ServerRequest request, String place) {
        Map<String, String> form = form(request);
        return new Request(
                request.prologue().method().text(),
                place,
                name -> form.getOrDefault(name, request.query().first(name).orElse("")),
                request.remotePeer().host(),
                url.isEmpty() ? base(request) : url);
    }

    private String base(ServerRequest request) {
        String host = request.headers().first(HeaderNames.HOST).orElse("localhost");
        return (request.isSecure() ? "https://" : "http://") + host + path;
    }

    private static Map<String, String> form(ServerRequest request) {
        if (!request.content().hasEntity()) return Map.of();
        try (InputStream in = request.content().inputStream()) {
            return parseForm(new String(in.readNBytes(FORM_BYTES_MAX), StandardCharsets.UTF_8));
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    /** Parses {@code application/x-www-form-urlencoded}; a malformed value becomes empty. */
    static Map<String, String> parseForm(String text) {
        Map<String, String> form = new HashMap<>();
        for (String pair : text.split("&")) {
            int equals = pair.indexOf('=');
            if (equals > 0) form.put(pair.substring(0, equals), decoded(pair, equals + 1));
        }
        return form;
    }

    private static String decoded(String pair, int from) {
        try {
            return URLDecoder.decode(pair.substring(from), StandardCharsets.UTF_8);
        } catch (IllegalArgumentException e) {
            // An escape that is none: no value has it, so the registry refuses it.
            return "";
        }
    }
}
