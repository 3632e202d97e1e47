package io.quorate.api.tls;

import io.quorate.api.text.BadValue;
import io.quorate.api.text.GoUrl;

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
record NameTree(int kind, byte[] value) {
    /** Those that can be checked, in Go's words. */
    static final Map<Integer, String> KINDS =
            Map.of(1, "email address", 2, "DNS name", 6, "URI", 7, "IP address");

    private static final int EMAIL = 1;
    private static final int URL = 6;
    private static final int IP = 7;

    /** The bits of a tag that number it. */
    private static final int NUMBER = 0x1f;

    static NameTree of(Der.Field name) throws IOException {
        NameTree tree = new NameTree(name.tag() & NUMBER, name.content());
        int length = name.content().length;
        if (tree.kind == IP && length != 8 && length != 32) throw new IOException("no network");
        return tree;
    }

    boolean known() {
        return KINDS.containsKey(kind);
    }

    /**
     * The host or address of a name, in lower case; empty when it has none that trees are about.
     */
    static String place(int kind, String name) {
        String place = name;
        if (kind == EMAIL) place = name.substring(name.lastIndexOf('@') + 1);
        if (kind == URL) place = host(name);
        return place.endsWith(".") ? "" : place.toLowerCase(Locale.ROOT);
    }

    private static String host(String url) {
        try {
            String host = GoUrl.parse(url).host();
            return Hosts.isAddress(host) ? "" : host;
        } catch (BadValue e) {
            return "";
        }
    }

    /** Whether a name of the same kind is here, whose place is this. */
    boolean holds(String name, String place) {
        if (kind == IP) return holdsAddress(place);
        String root = toString();
        if (kind == EMAIL && root.indexOf('@') >= 0) {
            int at = root.lastIndexOf('@');
            return name.startsWith(root.substring(0, at + 1))
                    && place.equals(root.substring(at + 1).toLowerCase(Locale.ROOT))
                    && name.lastIndexOf('@') == at;
        }
        String domain = root.toLowerCase(Locale.ROOT);
        if (domain.isEmpty() || place.equals(domain)) return true;
        return place.endsWith(domain.startsWith(".") ? domain : "." + domain);
    }

    private boolean holdsAddress(String text) {
        byte[] address = Hosts.address(text).map(InetAddress::getAddress).orElse(new byte[0]);
        if (value.length != 2 * address.length) return false;
        for (int i = 0; i < address.length; i++) {
            int mask = value[address.length + i];
            if ((address[i] & mask) != (value[i] & mask)) return false;
        }
        return true;
    }

    /** Whether a name with a star stands for one that is here, among others. */
    boolean meets(String place) {
        String domain = toString().toLowerCase(Locale.ROOT);
        int dot = domain.indexOf('.');
        return place.startsWith("*")
                && dot >= 0
                && place.substring(1).equals(domain.substring(dot));
    }

    @Override
    public String toString() {
        return new String(value, StandardCharsets.ISO_8859_1);
    }
}
