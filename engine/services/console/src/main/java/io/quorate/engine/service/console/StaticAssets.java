package io.quorate.engine.service.console;

import io.quorate.api.common.Product;
import io.quorate.api.http.HeaderFields;
import io.quorate.api.http.HttpRequest;
import io.quorate.api.http.HttpRequestListener;
import io.quorate.api.http.HttpResponseWriter;
import io.quorate.api.http.ResponseHead;
import io.quorate.engine.service.console.query.ConsoleException;

import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.io.UncheckedIOException;
import java.nio.charset.StandardCharsets;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.zip.GZIPOutputStream;

/**
 * Serves the console's static files. Each is loaded and compressed on first request. Thread-safe.
 */
final class StaticAssets {
    private static final String RESOURCE_ROOT = "/console-pages";
    private static final Pattern ASSET_PATH = Pattern.compile("(?:/[a-z]+)?/\\w[\\w.]*\\.(\\w+)");
    private static final Map<String, String> CONTENT_TYPES =
            Map.of(
                    "html", "text/html; charset=utf-8",
                    "js", "text/javascript; charset=utf-8",
                    "css", "text/css; charset=utf-8",
                    "svg", "image/svg+xml");
    private static final HeaderFields GZIP = HeaderFields.of("Content-Encoding", "gzip");

    /**
     * The location is relative, like all URLs in the console, because a reverse proxy may add a
     * path prefix.
     */
    private static final ResponseHead TRAILING_SLASH_REDIRECT =
            new ResponseHead(307, HeaderFields.of("Location", "console/"));

    private final Map<String, Asset> cache = new ConcurrentHashMap<>();
    private final String productName;

    private record Asset(ResponseHead head, byte[] plain, byte[] compressed) {}

    /** Creates the assets of a product, whose name the scripts take from the title of the page. */
    StaticAssets(String productName) {
        this.productName = productName;
    }

    /**
     * Serves a file.
     *
     * @param path the part of the request path after {@code /console}
     * @throws ConsoleException if the file does not exist
     */
    HttpRequestListener open(String path, HttpRequest request, HttpResponseWriter responseWriter) {
        if (path.isEmpty()) {
            return HttpRequestListener.discardingBody(
                    () -> responseWriter.send(TRAILING_SLASH_REDIRECT, new byte[0]));
        }
        Asset asset = cache.computeIfAbsent(path.equals("/") ? "/index.html" : path, this::load);
        boolean gzip = request.header("accept-encoding").contains("gzip");
        if (gzip) responseWriter.addHeaders(GZIP);
        return HttpRequestListener.discardingBody(
                () -> responseWriter.send(asset.head, gzip ? asset.compressed : asset.plain));
    }

    private byte[] withProductNames(byte[] page) {
        String title = productName.replace("&", "&amp;").replace("<", "&lt;").replace(">", "&gt;");
        return Product.CURRENT
                .rename(new String(page, StandardCharsets.UTF_8))
                .replace("<title>Quorate</title>", "<title>" + title + "</title>")
                .getBytes(StandardCharsets.UTF_8);
    }

    private Asset load(String path) {
        Matcher matcher = ASSET_PATH.matcher(path);
        if (!matcher.matches() || !CONTENT_TYPES.containsKey(matcher.group(1))) {
            throw ConsoleException.notFound();
        }
        try (InputStream in = StaticAssets.class.getResourceAsStream(RESOURCE_ROOT + path)) {
            if (in == null) throw ConsoleException.notFound();
            byte[] plain = withProductNames(in.readAllBytes());
            var compressed = new ByteArrayOutputStream();
            try (OutputStream out = new GZIPOutputStream(compressed)) {
                out.write(plain);
            }
            // Always revalidate: the files are small, and old and new ones must not mix after an
            // upgrade.
            var headers =
                    HeaderFields.of(
                            "Content-Type",
                            CONTENT_TYPES.get(matcher.group(1)),
                            "Cache-Control",
                            "no-cache",
                            "Vary",
                            "Accept-Encoding");
            return new Asset(new ResponseHead(200, headers), plain, compressed.toByteArray());
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }
}
