package io.quorate.engine.console;

import io.quorate.api.grpc.HeaderFields;
import io.quorate.api.grpc.HttpCall;
import io.quorate.api.grpc.HttpReply;
import io.quorate.api.grpc.HttpRequest;
import io.quorate.api.grpc.ReplyHead;

import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.io.UncheckedIOException;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.zip.GZIPOutputStream;

/** The files of the pages. Each is read and compressed when it is first asked for. Thread-safe. */
final class Assets {
    private static final String FOLDER = "/console-pages";
    private static final Pattern NAME = Pattern.compile("(?:/[a-z]+)?/\\w[\\w.]*\\.(\\w+)");
    private static final Map<String, String> TYPES =
            Map.of(
                    "html", "text/html; charset=utf-8",
                    "js", "text/javascript; charset=utf-8",
                    "css", "text/css; charset=utf-8",
                    "svg", "image/svg+xml");
    private static final HeaderFields GZIP = HeaderFields.of("Content-Encoding", "gzip");

    /** The location is relative, as all of the pages are: a proxy may put a path in front. */
    private static final ReplyHead TO_FOLDER =
            new ReplyHead(307, HeaderFields.of("Location", "console/"));

    private final Map<String, Asset> loaded = new ConcurrentHashMap<>();

    private record Asset(ReplyHead head, byte[] plain, byte[] compressed) {}

    /**
     * @param path what follows {@code /console}
     * @throws Refusal for a file that is not there
     */
    HttpCall open(String path, HttpRequest request, HttpReply reply) {
        if (path.isEmpty()) return HttpCall.answered(() -> reply.send(TO_FOLDER, new byte[0]));
        Asset asset = loaded.computeIfAbsent(path.equals("/") ? "/index.html" : path, Assets::load);
        boolean gzip = request.header("accept-encoding").contains("gzip");
        if (gzip) reply.add(GZIP);
        return HttpCall.answered(
                () -> reply.send(asset.head, gzip ? asset.compressed : asset.plain));
    }

    private static Asset load(String path) {
        Matcher name = NAME.matcher(path);
        if (!name.matches() || !TYPES.containsKey(name.group(1))) throw Refusal.notFound();
        try (InputStream in = Assets.class.getResourceAsStream(FOLDER + path)) {
            if (in == null) throw Refusal.notFound();
            byte[] plain = in.readAllBytes();
            var compressed = new ByteArrayOutputStream();
            try (OutputStream out = new GZIPOutputStream(compressed)) {
                out.write(plain);
            }
            // All of it is small, and after an upgrade no old file must meet a new one.
            var fields =
                    HeaderFields.of(
                            "Content-Type",
                            TYPES.get(name.group(1)),
                            "Cache-Control",
                            "no-cache",
                            "Vary",
                            "Accept-Encoding");
            return new Asset(new ReplyHead(200, fields), plain, compressed.toByteArray());
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }
}
