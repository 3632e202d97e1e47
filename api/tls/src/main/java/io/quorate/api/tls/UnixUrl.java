package io.quorate.api.tls;

import java.nio.file.Path;
import java.util.Optional;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/**
 * A URL that names a socket of the file system: {@code unix://localhost:2380} is the file {@code
 * localhost:2380} of the working directory, {@code unixs:///run/etcd/a} a whole path with TLS.
 *
 * @param file of the socket
 * @param secure whether connections are encrypted
 */
public record UnixUrl(Path file, boolean secure) {
    private static final Pattern FORM =
            Pattern.compile("(?i)unix(s?):(?://)?+([^\\x00]*[^\\x00/])");

    /** Reads a URL; empty for one of another scheme, or without a file. */
    public static Optional<UnixUrl> of(String url) {
        Matcher parts = FORM.matcher(url);
        if (!parts.matches()) return Optional.empty();
        return Optional.of(new UnixUrl(Path.of(parts.group(2)), !parts.group(1).isEmpty()));
    }

    /** The name that the server's certificate must have: that of the file, without a port. */
    public String host() {
        return file.getFileName().toString().replaceFirst(":\\d*$", "");
    }
}
