package io.quorate.api.tls.x509;

import io.quorate.api.common.GoUrl;
import io.quorate.api.common.InvalidValueException;
import io.quorate.api.tls.pem.Der;

import java.io.IOException;
import java.net.InetAddress;
import java.nio.charset.StandardCharsets;
import java.util.Locale;
import java.util.Map;

/**
 * One subtree of a CA's name constraints.
 *
 * @param kind the GeneralName type
 * @param value a domain, with a leading dot to match only its subdomains; a mailbox; or an IP
 *     address followed by its mask
 */
public record GeneralSubtree(int kind, byte[] value) {
    /** The supported name types, with their names in Go's error messages. */
    static final Map<Integer, String> SUPPORTED_TYPES =
            Map.of(1, "email address", 2, "DNS name", 6, "URI", 7, "IP address");

    private static final int EMAIL = 1;
    private static final int URI = 6;
    private static final int IP = 7;

    /** The bits of a tag that hold its number. */
    private static final int TAG_NUMBER_MASK = 0x1f;

    static GeneralSubtree of(Der.Field name) throws IOException {
        GeneralSubtree subtree = new GeneralSubtree(name.tag() & TAG_NUMBER_MASK, name.content());
        int length = name.content().length;
        if (subtree.kind == IP && length != 8 && length != 32) {
            throw new IOException("invalid IP address constraint");
        }
        return subtree;
    }

    boolean isSupported() {
        return SUPPORTED_TYPES.containsKey(kind);
    }

    /**
     * Returns the host or address part of a name in lower case, or an empty string if it has none
     * that constraints can match.
     */
    static String hostOf(int kind, String name) {
        String host = name;
        if (kind == EMAIL) host = name.substring(name.lastIndexOf('@') + 1);
        if (kind == URI) host = uriHost(name);
        return host.endsWith(".") ? "" : host.toLowerCase(Locale.ROOT);
    }

    private static String uriHost(String url) {
        try {
            String host = GoUrl.parse(url).host();
            return HostNameMatcher.isAddress(host) ? "" : host;
        } catch (InvalidValueException e) {
            return "";
        }
    }

    /**
     * Returns whether this subtree contains a name of the same type, given the name's host part.
     */
    boolean contains(String name, String host) {
        if (kind == IP) return containsAddress(host);
        String base = toString();
        if (kind == EMAIL && base.indexOf('@') >= 0) {
            int atSign = base.lastIndexOf('@');
            return name.startsWith(base.substring(0, atSign + 1))
                    && host.equals(base.substring(atSign + 1).toLowerCase(Locale.ROOT))
                    && name.lastIndexOf('@') == atSign;
        }
        String domain = base.toLowerCase(Locale.ROOT);
        if (domain.isEmpty() || host.equals(domain)) return true;
        return host.endsWith(domain.startsWith(".") ? domain : "." + domain);
    }

    private boolean containsAddress(String host) {
        byte[] address =
                HostNameMatcher.parseAddress(host).map(InetAddress::getAddress).orElse(new byte[0]);
        if (value.length != 2 * address.length) return false;
        for (int i = 0; i < address.length; i++) {
            int mask = value[address.length + i];
            if ((address[i] & mask) != (value[i] & mask)) return false;
        }
        return true;
    }

    /** Returns whether a wildcard name also covers a name in this subtree. */
    boolean overlapsWildcard(String host) {
        String domain = toString().toLowerCase(Locale.ROOT);
        int dot = domain.indexOf('.');
        return host.startsWith("*") && dot >= 0 && host.substring(1).equals(domain.substring(dot));
    }

    @Override
    public String toString() {
        return new String(value, StandardCharsets.ISO_8859_1);
    }
}
