package io.quorate.etcdctl.connection;

import static org.junit.jupiter.api.Assertions.assertEquals;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.quorate.api.client.connection.ClientConfig.Credentials;
import io.quorate.cli.terminal.Terminal;

import org.junit.jupiter.api.Tag;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

import java.io.ByteArrayInputStream;
import java.io.ByteArrayOutputStream;
import java.util.Optional;

final class CredentialPromptTest {
    @ParameterizedTest
    @Tag("CT-13")
    @CsvSource({
        "alice, '', typed, Password:",
        "alice:in:line, '', in:line, ''",
        "alice, flag, flag, ''"
    })
    void promptsOnlyIfNoPasswordIsGiven(
            String user, String password, String expectedPassword, String expectedPrompt) {
        var out = new ByteArrayOutputStream();
        var terminal = new Terminal(new ByteArrayInputStream("typed\n".getBytes(UTF_8)), out, out);

        assertEquals(
                Optional.of(new Credentials("alice", expectedPassword)),
                CredentialPrompt.resolve(user, password, "Password: ", terminal));
        assertEquals(expectedPrompt, out.toString(UTF_8).strip());
    }
}
