package io.quorate.transport.common;

import static java.lang.System.Logger.Level.WARNING;

import io.quorate.api.common.InvalidValueException;
import io.quorate.api.common.LogFields;
import io.quorate.api.common.MemberUrl;
import io.quorate.spi.transport.Peer;

import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.function.BiConsumer;

/**
 * Parses the URLs of a peer. The member list may contain invalid ones, which are skipped; a peer
 * without a valid URL is unreachable. Thread-safe.
 */
public final class PeerUrls {
    private static final System.Logger LOG = LogFields.logger("io.quorate.transport.common");

    /**
     * The maximum total length of the advertised URLs. It keeps a handshake far below the size
     * limits of a frame and of HTTP headers.
     */
    private static final int MAX_ADVERTISED_CHARS = 2000;

    private PeerUrls() {}

    /** Returns the valid URLs in their original order; possibly none. */
    public static List<MemberUrl> validUrls(Peer peer) {
        return parseUsableUrls(peer, (url, error) -> {});
    }

    /** Returns the valid URLs, and logs a warning for each URL that is skipped. */
    public static List<MemberUrl> dialableUrls(Peer peer) {
        if (peer.urls().isEmpty()) logUnusableUrl(peer, "", "the member has no peer URL");
        return parseUsableUrls(peer, (url, error) -> logUnusableUrl(peer, url, error));
    }

    /** Returns the URLs that a member sends in a handshake: valid ones, of bounded total length. */
    public static List<String> advertisedUrls(Peer self) {
        List<String> advertisedUrls = new ArrayList<>();
        int totalLength = 0;
        for (MemberUrl url : validUrls(self)) {
            // A URL has at least six characters and counts as two more, so fewer than 256 fit, and
            // the handshake can encode their count in one byte.
            int urlLength = url.text().length() + 2;
            // A comma would split the URL in the header of etcd's protocol.
            if (totalLength + urlLength > MAX_ADVERTISED_CHARS || url.text().contains(",")) {
                continue;
            }
            totalLength += urlLength;
            advertisedUrls.add(url.text());
        }
        return advertisedUrls;
    }

    /** Returns the exception to throw if a peer has no URL that can be dialed. */
    public static IOException noDialableUrlException() {
        return new IOException("the member has no usable peer URL");
    }

    private static List<MemberUrl> parseUsableUrls(
            Peer peer, BiConsumer<String, String> onSkipped) {
        List<MemberUrl> urls = new ArrayList<>();
        for (String text : peer.urls()) {
            try {
                urls.add(MemberUrl.parse(text));
            } catch (InvalidValueException e) {
                onSkipped.accept(text, e.getMessage());
            }
        }
        return List.copyOf(urls);
    }

    private static void logUnusableUrl(Peer peer, String url, String error) {
        String id = Long.toHexString(peer.memberId());
        LOG.log(
                WARNING,
                "ignoring unusable peer URL",
                LogFields.of(
                        "remote-peer-id",
                        id,
                        "remote-peer-url",
                        url,
                        "error",
                        error,
                        "next-step",
                        "etcdctl member update " + id + " --peer-urls=http://HOST:PORT"));
    }
}
