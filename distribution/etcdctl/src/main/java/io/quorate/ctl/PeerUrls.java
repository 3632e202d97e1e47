package io.quorate.ctl;

import io.quorate.api.text.BadValue;
import io.quorate.api.text.Bytes;
import io.quorate.api.text.MemberUrl;
import io.quorate.cli.Exit;

import java.util.List;

/** Addresses of members as Go's client wants them, before it asks a server. */
public final class PeerUrls {
    private PeerUrls() {}

    /**
     * Checks them.
     *
     * @throws Exit with code 1 for the first that is none
     */
    public static void check(List<String> urls) {
        try {
            for (String url : urls) MemberUrl.parse(Bytes.toText(url));
        } catch (BadValue e) {
            throw new Exit(Exit.ERROR, Bytes.ofText(e.getMessage()));
        }
    }
}
