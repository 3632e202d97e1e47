package io.quorate.plugin.ldap;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertInstanceOf;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.unboundid.ldap.listener.InMemoryDirectoryServer;
import com.unboundid.ldap.listener.InMemoryDirectoryServerConfig;
import com.unboundid.ldap.listener.InMemoryListenerConfig;
import com.unboundid.ldap.listener.interceptor.InMemoryInterceptedSimpleBindRequest;
import com.unboundid.ldap.listener.interceptor.InMemoryOperationInterceptor;
import com.unboundid.ldap.sdk.LDAPException;
import com.unboundid.ldap.sdk.ResultCode;
import com.unboundid.ldif.LDIFException;

import io.quorate.spi.authentication.Authenticator;
import io.quorate.spi.authentication.Credentials;
import io.quorate.spi.authentication.Decision;
import io.quorate.spi.authentication.Identity;
import io.quorate.spi.plugin.Settings;

import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

import java.io.IOException;
import java.net.InetAddress;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.logging.Logger;

/**
 * Uses the LDAP SDK's in-memory directory, for entries and messages that OpenLDAP does not have.
 */
class LdapAuthenticatorTest {
    private static final String PASSWORD = "sécret";
    private static final String REFUSED =
            "the directory refused the bind: 53 (unwilling to perform)";

    private final Map<String, String> settings = new HashMap<>();
    private InMemoryDirectoryServer directory;
    private long nowNanos;

    /** The diagnostic message with which the directory refuses each bind; empty to accept them. */
    private volatile String refusal = "";

    @BeforeEach
    void startDirectory() throws LDAPException, LDIFException {
        var config = new InMemoryDirectoryServerConfig("o=test");
        config.setSchema(null);
        config.setListenerConfigs(
                InMemoryListenerConfig.createLDAPConfig(
                        "ldap", InetAddress.getLoopbackAddress(), 0, null));
        config.addInMemoryOperationInterceptor(
                new InMemoryOperationInterceptor() {
                    @Override
                    public void processSimpleBindRequest(InMemoryInterceptedSimpleBindRequest bind)
                            throws LDAPException {
                        if (refusal.isEmpty()) return;
                        throw new LDAPException(ResultCode.UNWILLING_TO_PERFORM, refusal);
                    }
                });
        directory = new InMemoryDirectoryServer(config);
        directory.add("dn: o=test", "objectClass: organization");
        directory.add("dn: cn=developers,o=test", "member: uid=alice,o=test");
        directory.startListening();
        settings.put("urls", "ldap://127.0.0.1:" + directory.getListenPort());
        settings.put("start-tls", "false");
        settings.put("user-base-dn", "o=test");
        settings.put("group-base-dn", "o=test");
        settings.put("roles", "app:cn=developers,o=test");
        settings.put("timeout", "1m");
    }

    @AfterEach
    void stopDirectory() {
        directory.shutDown(true);
    }

    @ParameterizedTest
    @ValueSource(strings = {"person", "nsPerson"})
    void defaultFilterFindsPeople(String objectClass) throws Exception {
        addAlice(objectClass);
        assertEquals(new Decision.Accept(new Identity("alice", Set.of("app"))), login(open()));
    }

    @Test
    void missingEntryIsLoggedOncePerSecond() throws Exception {
        addAlice("device");
        List<String> messages = new ArrayList<>();
        Logger logger = Logger.getLogger("io.quorate.plugin.ldap");
        logger.setFilter(entry -> !messages.add(entry.getMessage()));
        try (Authenticator authenticator = open()) {
            assertInstanceOf(Decision.Abstain.class, login(authenticator));
            nowNanos += 999_999_999;
            assertInstanceOf(Decision.Abstain.class, login(authenticator));
            assertEquals(1, messages.size());
            nowNanos++;
            login(authenticator);
            assertEquals(2, messages.size());
        } finally {
            logger.setFilter(null);
        }
        assertTrue(
                messages.getFirst().matches(".*no entry matched.*o=test.*uid.*nsPerson.*"),
                messages::toString);
    }

    @Test
    void refusalHasTheDirectorysReasonInPrintableAndBoundedForm() throws Exception {
        addAlice("person");
        refusal = "Account\ninactivated.\0";
        assertEquals(new Decision.Reject(REFUSED + ": Account inactivated."), login(open()));
        refusal = "x".repeat(10_000);
        assertEquals(new Decision.Reject(REFUSED + ": " + "x".repeat(180)), login(open()));
    }

    @Test
    void reasonThatQuotesThePasswordIsOmitted() throws Exception {
        addAlice("person");
        refusal = PASSWORD + " has expired";
        assertEquals(new Decision.Reject(REFUSED), login(open()));
    }

    @Test
    void refusalOfTheSearchAccountNamesTheSetting(@TempDir Path files) throws IOException {
        settings.put("bind-dn", "uid=search,o=test");
        Path file = Files.writeString(files.resolve("password"), "search-secret");
        settings.put("bind-password-file", file.toString());
        String expected = "cannot bind as bind-dn: 53 (unwilling to perform)";

        refusal = "locked";
        String message = assertThrows(IOException.class, () -> login(open())).getMessage();
        assertTrue(message.endsWith(expected + ": locked]"), message);

        refusal = "search-secret has expired";
        message = assertThrows(IOException.class, () -> login(open())).getMessage();
        assertTrue(message.endsWith(expected + "]"), message);
    }

    private void addAlice(String objectClass) throws LDAPException, LDIFException {
        directory.add(
                "dn: uid=alice,o=test",
                "objectClass: " + objectClass,
                "uid: alice",
                "userPassword: " + PASSWORD);
    }

    private Authenticator open() {
        return new LdapAuthenticator(
                LdapSettings.read(new Settings("ldap", settings)), () -> nowNanos);
    }

    private static Decision login(Authenticator authenticator) throws IOException {
        return authenticator.authenticate(new Credentials.Password("alice", PASSWORD));
    }
}
