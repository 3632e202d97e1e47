package io.quorate.engine.v2;

import io.quorate.api.grpc.HttpRequest;
import io.quorate.api.rest.RawRequest;
import io.quorate.engine.tree.TreePath;

import jakarta.ws.rs.container.ContainerRequestContext;
import jakarta.ws.rs.container.ContainerRequestFilter;
import jakarta.ws.rs.container.PreMatching;
import jakarta.ws.rs.core.Response;

import java.nio.charset.StandardCharsets;

/**
 * Sends clients from paths with empty names or dots to the path that is meant, as Go's HTTP server
 * does.
 */
@PreMatching
final class CleanPaths implements ContainerRequestFilter {
    private static final String HTML = "text/html; charset=utf-8";

    @Override
    public void filter(ContainerRequestContext request) {
        HttpRequest asked = RawRequest.of(request).head();
        String path = PercentCode.pathBytes(asked.path());
        String clean = TreePath.clean(path);
        String meant = path.endsWith("/") && !clean.equals("/") ? clean + "/" : clean;
        if (!meant.equals(path)) {
            request.abortWith(movedTo(meant, asked.query(), asked.method()));
        }
    }

    private static Response movedTo(String path, String query, String method) {
        String target = PercentCode.encodePath(path);
        String location = query.isEmpty() ? target : target + "?" + query;
        var moved = Response.status(301).header("Location", PercentCode.ascii(location));
        if (method.equals("HEAD")) {
            moved.header("Content-Type", HTML);
        } else if (method.equals("GET")) {
            String link =
                    location.replace("&", "&amp;")
                            .replace("<", "&lt;")
                            .replace(">", "&gt;")
                            .replace("\"", "&#34;")
                            .replace("'", "&#39;");
            String page = "<a href=\"" + link + "\">Moved Permanently</a>.\n\n";
            moved.type(HTML).entity(page.getBytes(StandardCharsets.ISO_8859_1));
        }
        return moved.build();
    }
}
