package io.quorate.api.common;

import static java.nio.charset.StandardCharsets.UTF_8;

import java.io.IOException;
import java.io.InputStream;
import java.nio.ByteBuffer;
import java.nio.charset.CharacterCodingException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.stream.Stream;

/**
 * Reads the text files that operators write, such as configuration files and secrets. Each error
 * message names the file and the cause, and contains none of the content. Thread-safe.
 */
public final class TextFiles {
    private static final int MAX_SECRET_BYTES = 64 << 10;
    private static final String BYTE_ORDER_MARK = "\ufeff";

    private TextFiles() {}

    /**
     * Reads a UTF-8 file, without its byte order mark.
     *
     * @param maxBytes the limit for the size of the file, less than {@link Integer#MAX_VALUE}
     * @throws IOException if the file is unreadable, too large, or not UTF-8 text
     */
    public static String read(Path file, int maxBytes) throws IOException {
        return withoutByteOrderMark(decode(file, maxBytes));
    }

    /**
     * Reads a secret: the text of a UTF-8 file, without the byte order mark and the white space
     * around it. Line breaks within the secret become {@code \n}.
     *
     * @throws IOException if the file is unreadable, blank, larger than 64 KiB, or not UTF-8 text
     */
    public static String readSecret(Path file) throws IOException {
        String secret = secret(decode(file, MAX_SECRET_BYTES));
        if (secret.isEmpty()) throw blank(file);
        return secret;
    }

    /**
     * Reads a secret that another program has set, such as the passphrase of a key. OpenSSL takes
     * the first line of a file as it is, so such a secret may include spaces or a byte order mark.
     *
     * @return the one to three values to try, in order: the first line, the result of {@link
     *     #readSecret}, and the first line with its byte order mark
     * @throws IOException if the file is unreadable, empty, larger than 64 KiB, or not UTF-8 text
     */
    public static List<String> readSecretCandidates(Path file) throws IOException {
        String text = decode(file, MAX_SECRET_BYTES);
        String line = text.lines().findFirst().orElse("");
        List<String> candidates =
                Stream.of(withoutByteOrderMark(line), secret(text), line)
                        .filter(candidate -> !withoutByteOrderMark(candidate).isEmpty())
                        .distinct()
                        .toList();
        if (candidates.isEmpty()) throw blank(file);
        return candidates;
    }

    private static String secret(String text) {
        return withoutByteOrderMark(text).strip().replace("\r\n", "\n");
    }

    private static String withoutByteOrderMark(String text) {
        return text.startsWith(BYTE_ORDER_MARK) ? text.substring(1) : text;
    }

    private static String decode(Path file, int maxBytes) throws IOException {
        byte[] bytes;
        try (InputStream in = Files.newInputStream(file)) {
            bytes = in.readNBytes(maxBytes + 1);
        } catch (IOException e) {
            throw new IOException(FileErrors.describe("open", file, e), e);
        }
        if (bytes.length > maxBytes) {
            throw new IOException(
                    "%s is larger than %d bytes; check the path".formatted(file, maxBytes));
        }
        String notText = file + " is not UTF-8 text; save it as UTF-8";
        try {
            String text = UTF_8.newDecoder().decode(ByteBuffer.wrap(bytes)).toString();
            if (text.indexOf('\0') >= 0) throw new IOException(notText);
            return text;
        } catch (CharacterCodingException e) {
            throw new IOException(notText, e);
        }
    }

    private static IOException blank(Path file) {
        return new IOException(file + " is empty; write the secret into it");
    }
}
