package io.quorate.engine.service.http;

import static java.nio.charset.StandardCharsets.ISO_8859_1;
import static java.nio.charset.StandardCharsets.UTF_8;

import io.quorate.api.http.hpack.HeaderBlockBuilder;
import io.quorate.api.http.hpack.HpackDecoder;
import io.quorate.api.http.hpack.ReceivedHeaders;
import io.quorate.api.http.http2.frame.Http2Frames;

import java.io.ByteArrayOutputStream;
import java.io.DataInputStream;
import java.io.IOException;
import java.io.OutputStream;
import java.net.Socket;
import java.util.Locale;
import java.util.Map;
import java.util.TreeMap;

/**
 * Sends one request on a new connection. The JDK's client cannot use HTTP/1.0, cannot start HTTP/2
 * without TLS or an upgrade, and cannot set {@code Host}.
 */
enum WireClient {
    HTTP_1_0,
    HTTP_1_1,
    HTTP_2;

    /** The names of the headers are in lower case. */
    record Response(int statusCode, Map<String, String> headers, byte[] bytes) {
        String body() {
            return new String(bytes, UTF_8);
        }

        String header(String name) {
            return headers.getOrDefault(name, "");
        }
    }

    Response send(int port, String method, String path, Map<String, String> headers, byte[] body)
            throws Exception {
        var fields = new TreeMap<>(Map.of("host", "127.0.0.1:" + port));
        if (body.length > 0) fields.put("content-length", Integer.toString(body.length));
        fields.putAll(headers);
        try (Socket socket = new Socket("127.0.0.1", port)) {
            socket.setSoTimeout(60_000);
            socket.setTcpNoDelay(true);
            return this == HTTP_2
                    ? sendHttp2(socket, method, path, fields, body)
                    : sendHttp1(socket, method, path, fields, body);
        }
    }

    private Response sendHttp1(
            Socket socket, String method, String path, Map<String, String> fields, byte[] body)
            throws IOException {
        var head = new StringBuilder(method + " " + path);
        head.append(this == HTTP_1_0 ? " HTTP/1.0\r\n" : " HTTP/1.1\r\nconnection: close\r\n");
        fields.forEach((name, value) -> head.append(name + ": " + value + "\r\n"));
        socket.getOutputStream().write((head + "\r\n").getBytes(ISO_8859_1));
        socket.getOutputStream().write(body);

        String[] parts =
                new String(socket.getInputStream().readAllBytes(), ISO_8859_1).split("\r\n\r\n", 2);
        var headers = new TreeMap<String, String>();
        parts[0].lines()
                .skip(1)
                .map(line -> line.split(": ", 2))
                .forEach(field -> headers.put(field[0].toLowerCase(Locale.ROOT), field[1]));
        // HTTP/1.0 has no chunks, so its clients take them for a part of the body.
        boolean chunked = this == HTTP_1_1 && headers.containsKey("transfer-encoding");
        String content = chunked ? joinChunks(parts[1]) : parts[1];
        return new Response(
                Integer.parseInt(parts[0].split(" ")[1]), headers, content.getBytes(ISO_8859_1));
    }

    private static String joinChunks(String chunks) {
        var content = new StringBuilder();
        for (int position = 0; ; ) {
            int start = chunks.indexOf("\r\n", position) + 2;
            int length = Integer.parseInt(chunks, position, start - 2, 16);
            if (length == 0) return content.toString();
            content.append(chunks, start, start + length);
            position = start + length + 2;
        }
    }

    private static Response sendHttp2(
            Socket socket, String method, String path, Map<String, String> fields, byte[] body)
            throws Exception {
        HeaderBlockBuilder block =
                new HeaderBlockBuilder()
                        .add(":method", method)
                        .add(":scheme", "http")
                        .add(":path", path)
                        .add(":authority", fields.remove("host"));
        fields.forEach(block::add);
        var out = new ByteArrayOutputStream();
        out.write(Http2Frames.preface());
        out.write(Http2Frames.settings(Http2Frames.SETTING_INITIAL_WINDOW_SIZE, 1 << 30));
        out.write(Http2Frames.windowUpdate(0, 1 << 30));
        int flags = body.length == 0 ? Http2Frames.FLAG_END_STREAM : 0;
        byte[] head = block.build();
        writeFrameHeader(
                out, head.length, Http2Frames.HEADERS, flags | Http2Frames.FLAG_END_HEADERS);
        out.write(head);
        for (int offset = 0; offset < body.length; ) {
            int length = Math.min(body.length - offset, Http2Frames.DEFAULT_MAX_FRAME_BYTES);
            flags = offset + length == body.length ? Http2Frames.FLAG_END_STREAM : 0;
            writeFrameHeader(out, length, Http2Frames.DATA, flags);
            out.write(body, offset, length);
            offset += length;
        }
        out.writeTo(socket.getOutputStream());
        return readHttp2Response(new DataInputStream(socket.getInputStream()));
    }

    private static void writeFrameHeader(OutputStream out, int length, int type, int flags)
            throws IOException {
        byte[] header = new byte[Http2Frames.HEADER_BYTES];
        Http2Frames.putHeader(header, 0, length, type, flags, 1);
        out.write(header);
    }

    private static Response readHttp2Response(DataInputStream in) throws Exception {
        int status = 0;
        var headers = new TreeMap<String, String>();
        var content = new ByteArrayOutputStream();
        while (true) {
            int lengthAndType = in.readInt();
            int flags = in.readByte();
            int streamId = in.readInt();
            byte[] payload = in.readNBytes(lengthAndType >>> 8);
            int type = lengthAndType & 0xff;
            if (streamId == 0 || type == Http2Frames.WINDOW_UPDATE) continue;
            if (type == Http2Frames.HEADERS) {
                ReceivedHeaders received =
                        new HpackDecoder(4096, 1 << 16).decode(payload, 0, payload.length);
                status = Integer.parseInt(received.status());
                for (int i = 0; i < received.size(); i++) {
                    headers.put(received.name(i), received.value(i));
                }
            } else if (type == Http2Frames.DATA) {
                content.write(payload);
            } else {
                throw new IOException("unexpected frame of type " + type);
            }
            if ((flags & Http2Frames.FLAG_END_STREAM) != 0) {
                return new Response(status, headers, content.toByteArray());
            }
        }
    }
}
