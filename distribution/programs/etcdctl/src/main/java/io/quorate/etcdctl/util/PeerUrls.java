package io.quorate.etcdctl.util;

import io.quorate.api.common.ByteStrings;
import io.quorate.api.common.InvalidValueException;
import io.quorate.api.common.MemberUrl;
import io.quorate.cli.terminal.ExitException;

import java.util.List;

/** Addresses of members as Go's client wants them, before it asks a server. */
public final class PeerUrls {
    private PeerUrls() {}

    /**
     * Checks them.
     *
     * @throws ExitException with code 1 for the first that is none
     */
    public static void validate(List<String> urls) {
        try {
            for (String url : urls) MemberUrl.parse(ByteStrings.decodeUtf8(url));
        } catch (InvalidValueException e) {
            throw new ExitException(ExitException.ERROR, ByteStrings.encodeUtf8(e.getMessage()));
        }
    }
}
