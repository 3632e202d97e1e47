package io.quorate.api.tls.x509;

import io.quorate.api.common.HostLookup;
import io.quorate.api.common.IpLiteral;

import java.net.InetAddress;
import java.net.UnknownHostException;
import java.security.cert.CertificateParsingException;
import java.security.cert.X509Certificate;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.Optional;
import java.util.regex.Pattern;
import java.util.stream.Collectors;

/**
 * Matches hosts against a certificate's subject alternative names, with the rules of Go's {@code
 * crypto/x509} and of etcd.
 */
public final class HostNameMatcher {
    private static final int DNS_NAME = 2;
    private static final int IP_ADDRESS = 7;

    /**
     * Matches dot-separated DNS labels. The group is possessive, because a greedy group takes a
     * stack frame per repetition and could overflow the stack.
     */
    private static final String LABELS_REGEX = "[a-z0-9_][a-z0-9_-]*(?:\\.[a-z0-9_][a-z0-9_-]*)*+";

    private static final Pattern HOST_NAME = Pattern.compile(LABELS_REGEX);
    private static final Pattern HOST_PATTERN = Pattern.compile("(\\*\\.)?" + LABELS_REGEX);

    private HostNameMatcher() {}

    /** Returns whether a host is an IP address rather than a name. */
    public static boolean isAddress(String host) {
        return parseAddress(host).isPresent();
    }

    /** Parses an IP address, ignoring brackets and a zone. */
    public static Optional<InetAddress> parseAddress(String host) {
        boolean bracketed = host.startsWith("[") && host.endsWith("]");
        String bareHost = bracketed ? host.substring(1, host.length() - 1) : host;
        return IpLiteral.parse(IpLiteral.withoutZone(bareHost));
    }

    public static List<String> dnsNames(X509Certificate certificate) {
        return namesOfType(certificate, DNS_NAME);
    }

    public static List<String> ipAddresses(X509Certificate certificate) {
        return namesOfType(certificate, IP_ADDRESS);
    }

    private static List<String> namesOfType(X509Certificate certificate, int kind) {
        List<String> values = new ArrayList<>();
        try {
            for (SubjectAlternativeNames.Name name : SubjectAlternativeNames.of(certificate)) {
                if (name.kind() == kind) values.add(name.value());
            }
        } catch (CertificateParsingException e) {
            // Chain verification rejects such a certificate.
        }
        return values;
    }

    /**
     * Returns whether a certificate is valid for a host. Only subject alternative names are
     * considered.
     */
    public static boolean matchesHost(X509Certificate certificate, String host) {
        if (isAddress(host)) {
            return ipAddresses(certificate).stream()
                    .anyMatch(address -> isSameAddress(address, host));
        }
        return dnsNames(certificate).stream().anyMatch(pattern -> matchesPattern(pattern, host));
    }

    private static boolean isSameAddress(String a, String b) {
        Optional<InetAddress> first = parseAddress(a);
        return first.isPresent() && first.equals(parseAddress(b));
    }

    /**
     * Matches a name against a pattern. A wildcard must be the entire first label (RFC 6125
     * §6.4.3). A string that is not a valid host name matches only itself.
     */
    private static boolean matchesPattern(String pattern, String host) {
        String lowerPattern = pattern.toLowerCase(Locale.ROOT);
        String name = host.toLowerCase(Locale.ROOT);
        String bareHost = stripTrailingDot(name);
        if (!HOST_NAME.matcher(bareHost).matches()
                || !HOST_PATTERN.matcher(lowerPattern).matches()) {
            return lowerPattern.equals(name) && !name.isEmpty() && !name.equals(".");
        }
        if (!lowerPattern.startsWith("*.")) return lowerPattern.equals(bareHost);
        int dot = bareHost.indexOf('.');
        return dot > 0 && lowerPattern.substring(1).equals(bareHost.substring(dot));
    }

    private static String stripTrailingDot(String host) {
        return host.endsWith(".") ? host.substring(0, host.length() - 1) : host;
    }

    /** Returns whether the certificate has a subject alternative name of a supported type. */
    static boolean hasSupportedNames(X509Certificate certificate) {
        return GeneralSubtree.SUPPORTED_TYPES.keySet().stream()
                .anyMatch(kind -> !namesOfType(certificate, kind).isEmpty());
    }

    /**
     * Verifies that a certificate is valid for at least one of the hosts.
     *
     * @param hosts if empty, any certificate matches
     * @return Go's error message for the last host, or empty if a host matches
     */
    public static Optional<String> findMismatch(X509Certificate certificate, List<String> hosts) {
        if (hosts.isEmpty() || hosts.stream().anyMatch(host -> matchesHost(certificate, host))) {
            return Optional.empty();
        }
        String host = hosts.getLast();
        String commonName = CommonName.of(certificate).orElse("");
        if (certificate.getExtensionValue(SubjectAlternativeNames.OID) == null
                && matchesPattern(commonName, host)) {
            return Optional.of(
                    "x509: certificate relies on legacy Common Name field, use SANs instead");
        }
        boolean isAddress = isAddress(host);
        List<String> validNames = isAddress ? ipAddresses(certificate) : dnsNames(certificate);
        if (validNames.isEmpty()) {
            return Optional.of(
                    (isAddress
                                    ? "x509: cannot validate certificate for %s because it doesn't"
                                            + " contain any IP SANs"
                                    : "x509: certificate is not valid for any names, but wanted to"
                                            + " match %s")
                            .formatted(host));
        }
        return Optional.of(
                "x509: certificate is valid for "
                        + String.join(", ", validNames)
                        + ", not "
                        + host);
    }

    /**
     * Verifies that a client certificate matches the client's address: it must list the address, or
     * a DNS name that matches by forward or reverse lookup. A certificate without IP addresses and
     * DNS names matches any address.
     *
     * @return the error message, or an empty string if the certificate matches
     */
    public static String clientAddressError(
            X509Certificate certificate, InetAddress remoteAddress) {
        List<String> addresses = ipAddresses(certificate);
        List<String> names = dnsNames(certificate);
        String host = remoteAddress.getHostAddress();
        if (addresses.isEmpty() && names.isEmpty()) return "";
        if (addresses.stream().anyMatch(address -> isSameAddress(address, host))) return "";
        if (names.isEmpty()) {
            return "x509: certificate is valid for "
                    + String.join(", ", addresses)
                    + ", not "
                    + host;
        }
        if (anyNameMatchesAddress(names, remoteAddress)) return "";
        String quotedNames =
                names.stream().map(name -> '"' + name + '"').collect(Collectors.joining(" "));
        return "tls: \"" + host + "\" does not match any of DNSNames [" + quotedNames + "]";
    }

    private static boolean anyNameMatchesAddress(List<String> names, InetAddress remoteAddress) {
        String reverseName = remoteAddress.getCanonicalHostName();
        for (String name : names) {
            boolean wildcard = name.startsWith("*.");
            if (wildcard ? reverseName.endsWith(name.substring(1)) : reverseName.equals(name)) {
                return true;
            }
        }
        for (String name : names) {
            // The JDK would resolve an empty name to the loopback address.
            if (name.isEmpty() || name.startsWith("*.")) continue;
            try {
                if (HostLookup.addresses(name).contains(remoteAddress)) return true;
            } catch (UnknownHostException e) {
                // Another name may still match.
            }
        }
        return false;
    }
}
