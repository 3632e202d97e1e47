package io.quorate.engine.service.v2;

import io.quorate.api.http.HttpRequest;
import io.quorate.api.jersey.RawRequest;
import io.quorate.engine.service.v2.protocol.PercentEncoding;
import io.quorate.engine.v2store.V2Path;

import jakarta.ws.rs.container.ContainerRequestContext;
import jakarta.ws.rs.container.ContainerRequestFilter;
import jakarta.ws.rs.container.PreMatching;
import jakarta.ws.rs.core.Response;

import java.nio.charset.StandardCharsets;

/** Redirects paths with empty or dot segments to their canonical form, as Go's HTTP server does. */
@PreMatching
final class CleanPathFilter implements ContainerRequestFilter {
    private static final String HTML = "text/html; charset=utf-8";

    @Override
    public void filter(ContainerRequestContext request) {
        HttpRequest httpRequest = RawRequest.of(request).head();
        String path = PercentEncoding.decodePathToLatin1(httpRequest.path());
        String cleanPath = V2Path.clean(path);
        String canonicalPath =
                path.endsWith("/") && !cleanPath.equals("/") ? cleanPath + "/" : cleanPath;
        if (!canonicalPath.equals(path)) {
            request.abortWith(redirect(canonicalPath, httpRequest.query(), httpRequest.method()));
        }
    }

    private static Response redirect(String path, String query, String method) {
        String target = PercentEncoding.encodePath(path);
        String location = query.isEmpty() ? target : target + "?" + query;
        var response =
                Response.status(301).header("Location", PercentEncoding.escapeNonAscii(location));
        if (method.equals("HEAD")) {
            response.header("Content-Type", HTML);
        } else if (method.equals("GET")) {
            String link =
                    location.replace("&", "&amp;")
                            .replace("<", "&lt;")
                            .replace(">", "&gt;")
                            .replace("\"", "&#34;")
                            .replace("'", "&#39;");
            String html = "<a href=\"" + link + "\">Moved Permanently</a>.\n\n";
            response.type(HTML).entity(html.getBytes(StandardCharsets.ISO_8859_1));
        }
        return response.build();
    }
}
