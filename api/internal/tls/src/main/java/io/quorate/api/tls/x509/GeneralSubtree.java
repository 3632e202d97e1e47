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
 * All names below one, in the constraints of a signer.
 *
 * @param kind as numbered in alternative names
 * @param value a domain, with a dot before it when it is no part itself; a mailbox; or an address
 *     and its mask
 */
public record GeneralSubtree(int kind, byte[] value) {
    /** Those that can be checked, in Go's words. */
    static final Map<Integer, String> KINDS =
            Map.of(1, "email address", 2, "DNS name", 6, "URI", 7, "IP address");

    private static final int EMAIL = 1;
    private static final int URL = 6;
    private static final int IP = 7;

    /** The bits of a tag that number it. */
    private static final int TAG_NUMBER_MASK = 0x1f;

    static GeneralSubtree of(Der.Field name) throws IOException {
        GeneralSubtree tree = new GeneralSubtree(name.tag() & TAG_NUMBER_MASK, name.content());
        int length = name.content().length;
        if (tree.kind == IP && length != 8 && length != 32) throw new IOException("no network");
        return tree;
    }

    boolean isSupported() {
        return KINDS.containsKey(kind);
    }

    /**
     * The host or address of a name, in lower case; empty when it has none that trees are about.
     */
    static String hostOf(int kind, String name) {
        String result = name;
        if (kind == EMAIL) result = name.substring(name.lastIndexOf('@') + 1);
        if (kind == URL) result = host(name);
        return result.endsWith(".") ? "" : result.toLowerCase(Locale.ROOT);
    }

    private static String host(String url) {
        try {
            String host = GoUrl.parse(url).host();
            return HostNameMatcher.isAddress(host) ? "" : host;
        } catch (InvalidValueException e) {
            return "";
        }
    }

    /** Whether a name of the same kind is here, whose place is this. */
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

    private boolean containsAddress(String text) {
        byte[] address =
                HostNameMatcher.parseAddress(text).map(InetAddress::getAddress).orElse(new byte[0]);
        if (value.length != 2 * address.length) return false;
        for (int i = 0; i < address.length; i++) {
            int mask = value[address.length + i];
            if ((address[i] & mask) != (value[i] & mask)) return false;
        }
        return true;
    }

    /** Whether a name with a star stands for one that is here, among others. */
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
