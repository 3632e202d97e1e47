package io.quorate.plugin.ldap;

import com.unboundid.ldap.sdk.DN;
import com.unboundid.ldap.sdk.Filter;
import com.unboundid.ldap.sdk.LDAPException;
import com.unboundid.ldap.sdk.LDAPURL;
import com.unboundid.ldap.sdk.RDN;

import io.quorate.api.common.TextFiles;
import io.quorate.spi.authentication.RoleMapping;
import io.quorate.spi.plugin.Settings;

import java.io.IOException;
import java.io.InputStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.GeneralSecurityException;
import java.security.KeyStore;
import java.security.cert.Certificate;
import java.security.cert.CertificateFactory;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

import javax.net.ssl.SSLContext;
import javax.net.ssl.SSLSocketFactory;
import javax.net.ssl.TrustManagerFactory;

/**
 * The validated settings of the plugin.
 *
 * @param urls the directory servers, in the order in which they are tried
 * @param startTls whether connections to {@code ldap://} URLs use StartTLS
 * @param bindDn the account that searches the directory; empty to search anonymously
 * @param groupFilter a filter with the placeholders {@code {dn}} and {@code {user}}
 * @param mappedGroups matches the names of the groups that have a role
 * @param roles maps normalized group DNs to roles
 * @param timeout the limit for one login on one server
 */
record LdapSettings(
        List<LDAPURL> urls,
        boolean startTls,
        SSLSocketFactory tls,
        String bindDn,
        String bindPasswordFile,
        String userBaseDn,
        String userAttribute,
        Filter userFilter,
        String groupBaseDn,
        String groupFilter,
        Filter mappedGroups,
        RoleMapping roles,
        Duration timeout) {
    private static final Pattern PLACEHOLDER = Pattern.compile("\\{(dn|user)}");

    /** The users of 389 Directory Server are {@code nsPerson}, which is not a kind of person. */
    private static final String DEFAULT_USER_FILTER =
            "(|(objectClass=person)(objectClass=nsPerson))";

    /**
     * Reads the settings.
     *
     * @throws IllegalArgumentException if one is unknown, missing or invalid
     */
    static LdapSettings read(Settings settings) {
        String urls = settings.getString("urls", "");
        boolean startTls = settings.getBoolean("start-tls", true);
        String caFile = settings.getString("ca-file", "");
        String bindDn = settings.getString("bind-dn", "");
        String bindPasswordFile = settings.getString("bind-password-file", "");
        String userBaseDn = settings.getString("user-base-dn", "");
        String userAttribute = settings.getString("user-attribute", "uid");
        String userFilter = settings.getString("user-filter", DEFAULT_USER_FILTER);
        String groupBaseDn = settings.getString("group-base-dn", "");
        String groupFilter = settings.getString("group-filter", "(member={dn})");
        String roles = settings.getString("roles", "");
        Duration timeout =
                settings.getDuration(
                        "timeout",
                        Duration.ofSeconds(3),
                        Duration.ofMillis(100),
                        Duration.ofMinutes(1));
        // Report a misspelled key before the setting that it leaves missing.
        settings.rejectUnknown();

        if (!userAttribute.matches("[a-zA-Z][a-zA-Z0-9-]*")) {
            throw invalid("user-attribute", "must be the name of an attribute, such as uid");
        }
        if (!PLACEHOLDER.matcher(groupFilter).find()) {
            throw invalid(
                    "group-filter",
                    "must contain {dn} or {user}, or it would match for every user");
        }
        parseFilter("group-filter", expand(groupFilter, "cn=a", "a"));
        if (bindDn.isEmpty() != bindPasswordFile.isEmpty()) {
            throw invalid("bind-dn", "and bind-password-file must be set together");
        }
        List<Filter> groupNames = new ArrayList<>();
        RoleMapping mapping = parseRoles(roles, groupNames);
        var result =
                new LdapSettings(
                        parseUrls(urls),
                        startTls,
                        socketFactory(caFile),
                        bindDn,
                        bindPasswordFile,
                        requireDn("user-base-dn", userBaseDn),
                        userAttribute,
                        parseFilter("user-filter", userFilter),
                        requireDn("group-base-dn", groupBaseDn),
                        groupFilter,
                        Filter.createORFilter(groupNames),
                        mapping,
                        timeout);
        try {
            if (!bindDn.isEmpty()) result.bindPasswords();
        } catch (IOException e) {
            throw invalid("bind-password-file", "cannot be used: " + e.getMessage());
        }
        return result;
    }

    /** Reads the passwords to try for {@link #bindDn}. They are not cached, to allow rotation. */
    List<String> bindPasswords() throws IOException {
        return TextFiles.readSecretCandidates(Path.of(bindPasswordFile));
    }

    /**
     * Returns the filter for the mapped groups of a user. Finding all its nested groups can take
     * seconds.
     */
    Filter groupFilterFor(String dn, String user) throws LDAPException {
        return Filter.createANDFilter(mappedGroups, Filter.create(expand(groupFilter, dn, user)));
    }

    /** Replaces the placeholders in one pass, with escaped values (RFC 4515, section 3). */
    private static String expand(String template, String dn, String user) {
        return PLACEHOLDER
                .matcher(template)
                .replaceAll(match ->
                        Matcher.quoteReplacement(
                                Filter.encodeValue(match.group(1).equals("dn") ? dn : user)));
    }

    private static List<LDAPURL> parseUrls(String text) {
        List<LDAPURL> urls = new ArrayList<>();
        for (String url : text.split(",", -1)) {
            try {
                if (!url.strip().matches("ldaps?://[^/@:][^/@]*/?")) {
                    throw invalid("urls", "must list URLs such as ldaps://ldap.example.com:636");
                }
                urls.add(new LDAPURL(url.strip()));
            } catch (LDAPException e) {
                throw invalid("urls", "is malformed: " + e.getMessage());
            }
        }
        return List.copyOf(urls);
    }

    private static String requireDn(String key, String text) {
        if (text.isEmpty() || !DN.isValidDN(text)) {
            throw invalid(key, "must be a DN, such as dc=example,dc=com");
        }
        return text;
    }

    private static Filter parseFilter(String key, String text) {
        try {
            return Filter.create(text);
        } catch (LDAPException e) {
            throw invalid(key, "is malformed: " + e.getMessage());
        }
    }

    private static RoleMapping parseRoles(String text, List<Filter> groupNames) {
        try {
            return RoleMapping.parse(text, dn -> addGroup(dn, groupNames));
        } catch (IllegalArgumentException e) {
            throw invalid("roles", "is invalid: " + e.getMessage());
        }
    }

    /** Adds a filter for the first attribute of a group's DN, and returns the normalized DN. */
    private static String addGroup(String dn, List<Filter> groupNames) {
        try {
            var parsed = new DN(dn);
            RDN name = parsed.getRDN();
            if (name != null) {
                groupNames.add(
                        Filter.createEqualityFilter(
                                name.getAttributeNames()[0], name.getAttributeValues()[0]));
            }
            return parsed.toNormalizedString();
        } catch (LDAPException e) {
            throw new IllegalArgumentException("the group \"" + dn + "\" is not a DN", e);
        }
    }

    /** Returns a socket factory that trusts a PEM file, or the JDK's CAs if the path is empty. */
    private static SSLSocketFactory socketFactory(String caFile) {
        if (caFile.isEmpty()) return (SSLSocketFactory) SSLSocketFactory.getDefault();
        try (InputStream in = Files.newInputStream(Path.of(caFile))) {
            KeyStore anchors = KeyStore.getInstance(KeyStore.getDefaultType());
            anchors.load(null, null);
            for (Certificate anchor :
                    CertificateFactory.getInstance("X.509").generateCertificates(in)) {
                anchors.setCertificateEntry("ca-" + anchors.size(), anchor);
            }
            if (anchors.size() == 0) throw invalid("ca-file", "contains no certificate");
            var trust = TrustManagerFactory.getInstance("PKIX");
            trust.init(anchors);
            SSLContext context = SSLContext.getInstance("TLS");
            context.init(null, trust.getTrustManagers(), null);
            return context.getSocketFactory();
        } catch (IOException | GeneralSecurityException e) {
            throw invalid("ca-file", "must be a readable file of PEM certificates: " + e);
        }
    }

    private static IllegalArgumentException invalid(String key, String problem) {
        return new IllegalArgumentException("authentication ldap: setting " + key + " " + problem);
    }
}
