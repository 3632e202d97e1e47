package io.quorate.engine.pkcs11;

import static java.nio.charset.StandardCharsets.ISO_8859_1;
import static java.nio.charset.StandardCharsets.UTF_8;

import java.net.URLDecoder;
import java.nio.file.InvalidPathException;
import java.nio.file.Path;
import java.security.KeyException;
import java.util.HashMap;
import java.util.Map;

/**
 * A PKCS #11 URI (RFC 7512) that names a private key.
 *
 * @param attributes the decoded path and query attributes, with one character per byte
 */
record Pkcs11Uri(Map<String, String> attributes, Path module, Path pinSource) {
    private static final String NAMES =
            "token|serial|manufacturer|model|slot-id|object|id|type|module-path|pin-source";

    /** Parses a URI. Errors do not quote it, because it may contain a PIN. */
    static Pkcs11Uri parse(String uri) throws KeyException {
        Map<String, String> values = new HashMap<>();
        String[] parts =
                new String(uri.getBytes(UTF_8), ISO_8859_1).split(":", 2)[1].split("\\?", 2);
        String query = parts.length == 1 ? "" : parts[1].replace('&', ';');
        for (String attribute : (parts[0] + ";" + query).split(";", -1)) {
            if (attribute.isEmpty()) continue;
            String[] pair = attribute.split("=", 2);
            require(!pair[0].equals("pin-value"), "pin-value exposes the PIN; use pin-source=FILE");
            require(pair.length == 2 && pair[0].matches(NAMES), "use only the attributes " + NAMES);
            require(!pair[1].matches("(?s).*%(?!\\p{XDigit}{2}).*"), "write % as %25");
            String value = URLDecoder.decode(pair[1].replace("+", "%2B"), ISO_8859_1);
            require(pair[0].equals("id") || !value.contains("\0"), "only id may contain %00");
            require(values.put(pair[0], value) == null, "remove the second " + pair[0]);
        }
        require(values.getOrDefault("type", "private").equals("private"), "use type=private");
        boolean isComplete = values.containsKey("module-path") && values.containsKey("pin-source");
        require(isComplete, "end it with ?module-path=LIBRARY&pin-source=FILE");
        try {
            return new Pkcs11Uri(
                    Map.copyOf(values), path(values, "module-path"), path(values, "pin-source"));
        } catch (InvalidPathException _) {
            throw new KeyException("invalid PKCS #11 URI: use ASCII paths, or a UTF-8 locale");
        }
    }

    private static void require(boolean condition, String advice) throws KeyException {
        if (!condition) throw new KeyException("invalid PKCS #11 URI: " + advice);
    }

    /** Returns whether an attribute is absent or has a value, which may be padded. */
    boolean allows(String name, String padded) {
        String value = padded.replaceFirst("[ \\x00]+$", "");
        return attributes.getOrDefault(name, value).equals(value);
    }

    /** Returns an attribute that is a path or a {@code file:} URI. */
    private static Path path(Map<String, String> attributes, String name) {
        String value = attributes.getOrDefault(name, "").replaceFirst("^file:", "");
        return Path.of(new String(value.getBytes(ISO_8859_1), UTF_8));
    }
}
