package io.quorate.plugin.ldap;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertInstanceOf;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.quorate.spi.authentication.AuthenticationProvider;
import io.quorate.spi.authentication.Authenticator;
import io.quorate.spi.authentication.Credentials;
import io.quorate.spi.authentication.Decision;
import io.quorate.spi.authentication.Identity;
import io.quorate.spi.authentication.tck.AuthenticatorContract;

import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

import java.io.IOException;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;

/** Runs the TCK and the plugin's own tests against OpenLDAP. */
@Tag("ci")
class LdapAuthenticatorIT extends AuthenticatorContract {
    private static final Decision ALICE = accept("alice", "app");

    @TempDir static Path directory;
    private static Slapd slapd;

    @BeforeAll
    static void startDirectory() throws IOException {
        slapd = new Slapd(directory.resolve("slapd"), "localhost");
    }

    @AfterAll
    static void stopDirectory() {
        if (slapd != null) slapd.close();
    }

    @Override
    protected AuthenticationProvider provider() {
        return new LdapAuthenticationProvider();
    }

    @Override
    protected Map<String, String> settings() {
        return slapd.settings();
    }

    @Override
    protected Optional<Map<String, String>> settingsOfUnreachableProvider() {
        return Optional.of(settingsWith("urls", "ldaps://localhost:" + Slapd.freePort()));
    }

    @Override
    protected Credentials validCredentials() {
        return new Credentials.Password("alice", Slapd.PASSWORD);
    }

    @Override
    protected String expectedUser() {
        return "alice";
    }

    @Override
    protected Set<String> expectedRoles() {
        return Set.of("app");
    }

    @Test
    void rootRoleNeedsAnExplicitMapping() throws IOException {
        assertEquals(accept("bob", "root"), login(settings(), "bob"));
        // Neither a user nor a group called root gets that role.
        assertEquals(accept("root", "app"), login(settings(), "root"));
        assertInstanceOf(Decision.Reject.class, login(settings(), "carol"));
    }

    @ParameterizedTest
    @ValueSource(strings = {"ALICE", " alice "})
    void nameIsSpelledAsInTheDirectory(String user) throws IOException {
        assertEquals(ALICE, login(settings(), user));
    }

    @ParameterizedTest
    @ValueSource(strings = {"nobody", "ali*", "*", "alice)(uid=alice", "\\61lice"})
    void nameIsNotInterpretedAsAFilter(String user) throws IOException {
        assertEquals(new Decision.Abstain(), login(settings(), user));
    }

    @Test
    void specialCharactersAreEscapedInTheGroupFilter() throws IOException {
        var values = settingsWith("group-filter", "(|(member={dn})(cn={user}))");
        assertEquals(accept(Slapd.SPECIAL_USER, "app"), login(values, Slapd.SPECIAL_USER));
    }

    @Test
    void passwordThatMustBeChangedIsRejected() throws IOException {
        assertEquals(
                new Decision.Reject("the directory requires a new password; change it there"),
                login(settings(), "reset"));
    }

    @Test
    void groupsWithoutARoleAreNotSearched() throws IOException {
        assertEquals(accept("joiner", "app"), login(settings(), "joiner"));
    }

    @Test
    void ambiguousNameIsRejected() throws IOException {
        assertInstanceOf(Decision.Reject.class, login(settings(), "twin"));
    }

    @Test
    void userFilterExcludesUsers() throws IOException {
        assertEquals(
                new Decision.Abstain(), login(settingsWith("user-filter", "(!(uid=bob))"), "bob"));
    }

    @Test
    void startTlsIsTheDefaultForLdapUrls() throws IOException {
        Map<String, String> values = settingsWith("urls", slapd.ldapUrl());
        assertEquals(ALICE, login(values, "alice"));

        // Without the CA the handshake fails, and the plugin does not fall back to plain text.
        values.remove("ca-file");
        assertThrows(IOException.class, () -> login(values, "alice"));
        values.put("start-tls", "false");
        assertEquals(ALICE, login(values, "alice"));
    }

    @Test
    void certificateMustBeTrustedAndMatchTheHostName() throws IOException {
        try (var other = new Slapd(directory.resolve("other"), "other.example.com")) {
            for (String url : List.of(other.ldapsUrl(), other.ldapUrl())) {
                assertThrows(IOException.class, () -> login(settingsWith("urls", url), "alice"));

                Map<String, String> values = other.settings();
                values.put("urls", url);
                var failure = assertThrows(IOException.class, () -> login(values, "alice"));
                assertTrue(failure.getMessage().contains("other.example.com"), failure::getMessage);
            }
        }
    }

    @Test
    void certificateMustMatchAnIpAddress() throws IOException {
        for (String url : List.of(slapd.ldapsUrl(), slapd.ldapUrl())) {
            var values = settingsWith("urls", url.replace("localhost", "127.0.0.1"));
            var failure = assertThrows(IOException.class, () -> login(values, "alice"));
            assertTrue(failure.getMessage().contains("not valid for"), failure::getMessage);
        }
        try (var other = new Slapd(directory.resolve("address"), "127.0.0.1")) {
            for (String url : List.of(other.ldapsUrl(), other.ldapUrl())) {
                Map<String, String> values = other.settings();
                values.put("urls", url.replace("localhost", "127.0.0.1"));
                assertEquals(ALICE, login(values, "alice"));
            }
        }
    }

    @ParameterizedTest
    @ValueSource(strings = {"ldap", "ldaps"})
    void serverThatDoesNotRespondTimesOut(String scheme) throws IOException {
        try (var silent = new ServerSocket(0, 8, InetAddress.getLoopbackAddress())) {
            var values = settingsWith("urls", scheme + "://localhost:" + silent.getLocalPort());
            values.put("timeout", "100ms");
            assertThrows(IOException.class, () -> login(values, "alice"));
        }
    }

    @Test
    void nextServerIsUsedIfOneIsDown() throws IOException {
        String urls = "ldaps://localhost:" + Slapd.freePort() + "," + slapd.ldapsUrl();
        assertEquals(ALICE, login(settingsWith("urls", urls), "alice"));
    }

    @Test
    void bindPasswordIsReadForEachLogin() throws IOException {
        Path file = Files.writeString(directory.resolve("rotated"), "outdated");
        try (Authenticator authenticator =
                open(settingsWith("bind-password-file", file.toString()))) {
            assertThrows(IOException.class, () -> authenticator.authenticate(validCredentials()));
            for (String form : new String[] {"%s", "\ufeff%s\r\n", "\n%s \n", "%s\n# comment"}) {
                Files.writeString(file, form.formatted(Slapd.PASSWORD));
                assertEquals(ALICE, authenticator.authenticate(validCredentials()));
            }
        }
    }

    @ParameterizedTest
    @CsvSource({
        "urls,''",
        "urls,https://a",
        "urls,ldap://a:b",
        "ca-file,/nonexistent",
        "bind-dn,''",
        "bind-password-file,/nonexistent",
        "user-base-dn,''",
        "user-attribute,(a)",
        "user-filter,((",
        "group-filter,(cn=*)",
        "roles,''",
        "roles,app:developers"
    })
    void invalidSettingIsRejectedByName(String key, String value) {
        var failure =
                assertThrows(IllegalArgumentException.class, () -> open(settingsWith(key, value)));
        assertTrue(failure.getMessage().contains("ldap: setting " + key), failure::getMessage);
    }

    private Map<String, String> settingsWith(String key, String value) {
        Map<String, String> values = settings();
        values.put(key, value);
        return values;
    }

    private Decision login(Map<String, String> values, String user) throws IOException {
        try (Authenticator authenticator = open(values)) {
            return authenticator.authenticate(new Credentials.Password(user, Slapd.PASSWORD));
        }
    }

    private static Decision accept(String user, String role) {
        return new Decision.Accept(new Identity(user, Set.of(role)));
    }
}
