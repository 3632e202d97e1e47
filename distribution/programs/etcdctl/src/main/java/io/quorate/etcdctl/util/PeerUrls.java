package io.quorate.etcdctl.util;

import io.quorate.api.common.InvalidValueException;
import io.quorate.api.common.Latin1Strings;
import io.quorate.api.common.MemberUrl;
import io.quorate.cli.terminal.ExitException;

import java.util.List;

/** Validates peer URLs on the client side, as etcd's Go client does. */
public final class PeerUrls {
    private PeerUrls() {}

    /**
     * Validates each URL.
     *
     * @throws ExitException with code 1 for the first invalid URL
     */
    public static void validate(List<String> urls) {
        try {
            for (String url : urls) MemberUrl.parse(Latin1Strings.decodeUtf8(url));
        } catch (InvalidValueException e) {
            throw new ExitException(
                    ExitException.ERROR, Latin1Strings.encodeUtf8(String.valueOf(e.getMessage())));
        }
    }
}
