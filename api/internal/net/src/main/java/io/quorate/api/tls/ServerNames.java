package io.quorate.api.tls;

import io.quorate.api.common.IpLiteral;

import java.io.IOException;
import java.io.InputStream;
import java.nio.BufferUnderflowException;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.util.List;

import javax.net.ssl.SNIHostName;
import javax.net.ssl.SNIServerName;
import javax.net.ssl.StandardConstants;

/**
 * Server Name Indication (RFC 6066, section 3) for any name that Go sends. {@link
 * javax.net.ssl.SNIHostName} throws for underscores and for a trailing dot. Thread-safe.
 */
public final class ServerNames {
    private static final int CONTENT_TYPE_HANDSHAKE = 22;
    private static final int CLIENT_HELLO = 1;
    private static final int RECORD_HEADER_BYTES = 5;
    private static final int MAX_RECORD_BYTES = 1 << 14;
    private static final int SERVER_NAME_EXTENSION = 0;
    private static final int MAX_NAME_BYTES = 255;

    /**
     * The combined size of the message length, legacy version and random fields of a ClientHello.
     */
    private static final int FIXED_FIELDS_BYTES = 3 + 2 + 32;

    private ServerNames() {}

    /**
     * Returns the value for {@link javax.net.ssl.SSLParameters#setServerNames}: the host without
     * trailing dots, or nothing for an IP address. Only the JDK's provider sends a name with an
     * underscore.
     */
    public static List<SNIServerName> of(String host) {
        int end = host.length();
        while (end > 0 && host.charAt(end - 1) == '.') end--;
        String name = host.substring(0, end);
        boolean isAddress = IpLiteral.parse(IpLiteral.withoutZone(name)).isPresent();
        if (name.isEmpty() || isAddress) return List.of();
        try {
            return List.of(new SNIHostName(name));
        } catch (IllegalArgumentException e) {
            return TlsProvider.isJdk(TlsProvider.current())
                    ? List.of(new HostName(name))
                    : List.of();
        }
    }

    /**
     * Returns the host with which to create a client's socket or engine. Conscrypt throws when it
     * reports the parameters for a name with an underscore, unless the name is absolute.
     */
    public static String peerHost(String host) {
        boolean irregular = host.contains("_") && !host.endsWith(".");
        return irregular && of(host).isEmpty() ? host + "." : host;
    }

    /**
     * Reads the first TLS record of a connection, for {@link #fromClientHello}.
     *
     * @return all bytes that were consumed; at most five if the peer does not start a handshake
     */
    public static byte[] readFirstRecord(InputStream in) throws IOException {
        byte[] header = in.readNBytes(RECORD_HEADER_BYTES);
        if (header.length < RECORD_HEADER_BYTES || header[0] != CONTENT_TYPE_HANDSHAKE) {
            return header;
        }
        int length = ByteBuffer.wrap(header).getChar(3);
        if (length > MAX_RECORD_BYTES) return header;
        byte[] body = in.readNBytes(length);
        return ByteBuffer.allocate(header.length + body.length).put(header).put(body).array();
    }

    /**
     * Extracts the server name from a ClientHello (RFC 8446, section 4.1.2), for logging only. The
     * JDK does not report the name because {@link NetworkDefaults} disables the SNI extension on
     * servers.
     *
     * @param record the first bytes of a connection; its position is not changed
     * @return an empty string if there is no name, or if the record is malformed or incomplete
     */
    public static String fromClientHello(ByteBuffer record) {
        try {
            ByteBuffer data = findExtension(record, SERVER_NAME_EXTENSION);
            return readFirstHostName(readSlice(data, data.getChar()));
        } catch (BufferUnderflowException e) {
            return "";
        }
    }

    /**
     * Returns the data of an extension of a ClientHello.
     *
     * @throws BufferUnderflowException if there is none, or the record is malformed or incomplete
     */
    static ByteBuffer findExtension(ByteBuffer record, int extensionType) {
        ByteBuffer in = record.slice();
        if (readSlice(in, 3).get() != CONTENT_TYPE_HANDSHAKE) throw new BufferUnderflowException();
        ByteBuffer hello = readSlice(in, in.getChar());
        if (hello.get() != CLIENT_HELLO) throw new BufferUnderflowException();
        readSlice(hello, FIXED_FIELDS_BYTES);
        // Skips the session ID, the cipher suites and the compression methods.
        readSlice(hello, hello.get() & 0xff);
        readSlice(hello, hello.getChar());
        readSlice(hello, hello.get() & 0xff);
        ByteBuffer extensions = readSlice(hello, hello.getChar());
        while (true) {
            int type = extensions.getChar();
            ByteBuffer data = readSlice(extensions, extensions.getChar());
            if (type == extensionType) return data;
        }
    }

    private static String readFirstHostName(ByteBuffer names) {
        if (names.get() != StandardConstants.SNI_HOST_NAME) return "";
        ByteBuffer name = readSlice(names, Math.min(names.getChar(), MAX_NAME_BYTES));
        return StandardCharsets.UTF_8.decode(name).toString();
    }

    private static ByteBuffer readSlice(ByteBuffer in, int length) {
        if (length > in.remaining()) throw new BufferUnderflowException();
        ByteBuffer slice = in.slice(in.position(), length);
        in.position(in.position() + length);
        return slice;
    }

    private static final class HostName extends SNIServerName {
        HostName(String name) {
            super(StandardConstants.SNI_HOST_NAME, name.getBytes(StandardCharsets.UTF_8));
        }
    }
}
