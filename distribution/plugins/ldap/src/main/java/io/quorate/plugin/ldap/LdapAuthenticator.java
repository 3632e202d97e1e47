package io.quorate.plugin.ldap;

import static java.lang.System.Logger.Level.WARNING;

import com.unboundid.ldap.sdk.BindResult;
import com.unboundid.ldap.sdk.Filter;
import com.unboundid.ldap.sdk.LDAPConnection;
import com.unboundid.ldap.sdk.LDAPConnectionOptions;
import com.unboundid.ldap.sdk.LDAPException;
import com.unboundid.ldap.sdk.LDAPURL;
import com.unboundid.ldap.sdk.ResultCode;
import com.unboundid.ldap.sdk.SearchRequest;
import com.unboundid.ldap.sdk.SearchResultEntry;
import com.unboundid.ldap.sdk.SearchScope;
import com.unboundid.ldap.sdk.SimpleBindRequest;
import com.unboundid.ldap.sdk.controls.PasswordExpiredControl;
import com.unboundid.ldap.sdk.experimental.DraftBeheraLDAPPasswordPolicy10RequestControl;
import com.unboundid.ldap.sdk.experimental.DraftBeheraLDAPPasswordPolicy10ResponseControl;
import com.unboundid.ldap.sdk.extensions.StartTLSExtendedRequest;

import io.quorate.spi.authentication.Authenticator;
import io.quorate.spi.authentication.Credentials;
import io.quorate.spi.authentication.Decision;

import java.io.IOException;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.LongSupplier;

import javax.net.SocketFactory;

/**
 * Searches for the entry of a user, binds as that entry to verify the password, and then searches
 * for its groups. Thread-safe.
 *
 * <p>Each login has its own connection, so no bind outlives it. Referrals are not followed, because
 * that would send passwords to servers that are not configured.
 */
final class LdapAuthenticator implements Authenticator {
    private static final System.Logger LOG = System.getLogger("io.quorate.plugin.ldap");

    private static final int MAX_USER_CHARS = 256;
    private static final int MAX_GROUPS = 1000;
    private static final int MAX_MESSAGE_BYTES = 64 << 10;
    private static final int MAX_DIAGNOSTIC_CHARS = 180;
    private static final long WARNING_INTERVAL_NANOS = 1_000_000_000;

    /** The results with which directories refuse a wrong password, or a locked account. */
    private static final Set<ResultCode> BIND_REFUSALS =
            Set.of(
                    ResultCode.INVALID_CREDENTIALS,
                    ResultCode.INAPPROPRIATE_AUTHENTICATION,
                    ResultCode.CONSTRAINT_VIOLATION,
                    ResultCode.UNWILLING_TO_PERFORM);

    private final LdapSettings settings;
    private final LongSupplier nanoTime;
    private final LDAPConnectionOptions options = new LDAPConnectionOptions();

    /** The index of the server to try first. It moves on when that server fails. */
    private final AtomicInteger preferredServer = new AtomicInteger();

    private final AtomicLong nextWarningNanos;

    LdapAuthenticator(LdapSettings settings, LongSupplier nanoTime) {
        this.settings = settings;
        this.nanoTime = nanoTime;
        this.nextWarningNanos = new AtomicLong(nanoTime.getAsLong());
        options.setConnectTimeoutMillis(Math.toIntExact(settings.timeout().toMillis()));
        options.setMaxMessageSize(MAX_MESSAGE_BYTES);
        options.setFollowReferrals(false);
        options.setUseSynchronousMode(true);
        // The SDK does not verify host names by default.
        options.setSSLSocketVerifier(new StrictHostNameVerifier());
    }

    @Override
    public Decision authenticate(Credentials credentials) throws IOException {
        if (!(credentials instanceof Credentials.Password(String user, String password))
                || user.isBlank()
                || user.length() > MAX_USER_CHARS) {
            return new Decision.Abstain();
        }
        // A bind without a password succeeds as an anonymous one (RFC 4513, section 5.1.2).
        if (password.isEmpty()) return new Decision.Reject("the password is empty");
        List<LDAPURL> urls = settings.urls();
        List<String> failures = new ArrayList<>();
        int first = preferredServer.get();
        for (int i = 0; i < urls.size() && !Thread.currentThread().isInterrupted(); i++) {
            int index = (first + i) % urls.size();
            LDAPURL url = urls.get(index);
            var sockets =
                    new ExpiringSocketFactory(
                            isLdaps(url) ? settings.tls() : SocketFactory.getDefault(),
                            settings.timeout());
            try (sockets;
                    LDAPConnection connection = connect(url, sockets)) {
                return authenticate(connection, user, password);
            } catch (LDAPException e) {
                if (sockets.isExpired() || !ResultCode.isConnectionUsable(e.getResultCode())) {
                    preferredServer.compareAndSet(index, (index + 1) % urls.size());
                }
                failures.add(url + ": " + (sockets.isExpired() ? "timed out" : e.getMessage()));
            }
        }
        throw new IOException("no directory server could verify the login: " + failures);
    }

    private static boolean isLdaps(LDAPURL url) {
        return url.getScheme().equals("ldaps");
    }

    private LDAPConnection connect(LDAPURL url, SocketFactory sockets) throws LDAPException {
        var connection = new LDAPConnection(sockets, options, url.getHost(), url.getPort());
        if (isLdaps(url) || !settings.startTls()) return connection;
        try {
            var result =
                    connection.processExtendedOperation(
                            new StartTLSExtendedRequest(settings.tls()));
            if (!result.getResultCode().equals(ResultCode.SUCCESS)) throw new LDAPException(result);
            return connection;
        } catch (LDAPException | RuntimeException e) {
            connection.close();
            throw e;
        }
    }

    private Decision authenticate(LDAPConnection connection, String user, String password)
            throws LDAPException, IOException {
        if (!settings.bindDn().isEmpty()) bindForSearch(connection);
        // The name is an assertion value in the encoded filter, so it is never parsed.
        Filter filter =
                Filter.createANDFilter(
                        settings.userFilter(),
                        Filter.createEqualityFilter(settings.userAttribute(), user));
        List<SearchResultEntry> entries;
        try {
            entries =
                    search(connection, settings.userBaseDn(), filter, 1, settings.userAttribute());
        } catch (LDAPException e) {
            if (!e.getResultCode().equals(ResultCode.SIZE_LIMIT_EXCEEDED)) throw e;
            return new Decision.Reject("the user name matches more than one entry");
        }
        if (entries.isEmpty()) {
            warnOfMissingEntry();
            return new Decision.Abstain();
        }
        SearchResultEntry entry = entries.getFirst();
        Optional<String> name = storedName(entry, user);
        if (entries.size() > 1 || name.isEmpty() || entry.getDN().isEmpty()) {
            return new Decision.Reject("the search did not return exactly one entry and name");
        }
        try {
            // Without the control, OpenLDAP does not say that a password must be changed.
            BindResult bound =
                    connection.bind(
                            new SimpleBindRequest(
                                    entry.getDN(),
                                    password,
                                    new DraftBeheraLDAPPasswordPolicy10RequestControl()));
            if (mustChangePassword(bound)) {
                return new Decision.Reject(
                        "the directory requires a new password; change it there");
            }
        } catch (LDAPException e) {
            if (!BIND_REFUSALS.contains(e.getResultCode())) throw e;
            return new Decision.Reject("the directory refused the bind: " + reason(e, password));
        }
        bindForSearch(connection);
        List<String> groups = new ArrayList<>();
        Filter groupFilter = settings.groupFilterFor(entry.getDN(), name.get());
        for (SearchResultEntry group :
                search(
                        connection,
                        settings.groupBaseDn(),
                        groupFilter,
                        MAX_GROUPS,
                        SearchRequest.NO_ATTRIBUTES)) {
            groups.add(group.getParsedDN().toNormalizedString());
        }
        return settings.roles().decide(name.get(), groups, Optional.empty());
    }

    /** After such a bind, the directory lets the user do nothing but change the password. */
    private static boolean mustChangePassword(BindResult bound) throws LDAPException {
        var policy = DraftBeheraLDAPPasswordPolicy10ResponseControl.get(bound);
        return (policy != null && policy.getErrorType() != null)
                || PasswordExpiredControl.get(bound) != null;
    }

    private void bindForSearch(LDAPConnection connection) throws LDAPException, IOException {
        String dn = settings.bindDn();
        List<String> passwords = dn.isEmpty() ? List.of("") : settings.bindPasswords();
        for (String password : passwords) {
            try {
                connection.bind(dn, password);
                return;
            } catch (LDAPException e) {
                if (!BIND_REFUSALS.contains(e.getResultCode())) throw e;
                if (!password.equals(passwords.getLast())) continue;
                throw new LDAPException(
                        e.getResultCode(), "cannot bind as bind-dn: " + reason(e, password));
            }
        }
    }

    /**
     * Describes a failed bind for the log. The directory's diagnostic message tells a wrong
     * password from a locked account. It is omitted if it contains the password, because masking a
     * part of a well-known message would reveal that part.
     */
    private static String reason(LDAPException failure, String password) {
        String code = failure.getResultCode().toString();
        String diagnostic = failure.getDiagnosticMessage();
        if (diagnostic == null || diagnostic.contains(password)) return code;
        String printable = diagnostic.replaceAll("\\P{Print}", " ").strip();
        return code
                + ": "
                + printable.substring(0, Math.min(printable.length(), MAX_DIAGNOSTIC_CHARS));
    }

    /**
     * Explains an abstention, for which the server logs only the user name. Logs at most once per
     * second, because anyone can send an unknown name.
     */
    private void warnOfMissingEntry() {
        long now = nanoTime.getAsLong();
        long next = nextWarningNanos.get();
        if (now - next < 0 || !nextWarningNanos.compareAndSet(next, now + WARNING_INTERVAL_NANOS)) {
            return;
        }
        LOG.log(
                WARNING,
                "authentication plugin ldap: no entry matched a login; if the user exists, check that bind-dn can read it, and check user-base-dn (%s), user-attribute (%s) and user-filter %s"
                        .formatted(
                                settings.userBaseDn(),
                                settings.userAttribute(),
                                settings.userFilter()));
    }

    private static List<SearchResultEntry> search(
            LDAPConnection connection, String baseDn, Filter filter, int limit, String attribute)
            throws LDAPException {
        var request = new SearchRequest(baseDn, SearchScope.SUB, filter, attribute);
        request.setSizeLimit(limit);
        return connection.search(request).getSearchEntries();
    }

    /**
     * Returns the name as the directory spells it. Matching ignores case and some spaces, and each
     * variant would otherwise have its own rate limit and audit trail.
     */
    private Optional<String> storedName(SearchResultEntry entry, String user) {
        String[] names = entry.getAttributeValues(settings.userAttribute());
        if (names == null) return Optional.empty();
        return Arrays.stream(names)
                .filter(name -> names.length == 1 || name.equalsIgnoreCase(user))
                .findFirst();
    }
}
