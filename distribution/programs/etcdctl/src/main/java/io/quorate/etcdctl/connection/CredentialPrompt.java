package io.quorate.etcdctl.connection;

import io.quorate.api.client.connection.ClientConfig;
import io.quorate.api.common.Latin1Strings;
import io.quorate.cli.terminal.ExitException;
import io.quorate.cli.terminal.Terminal;

import java.io.Console;
import java.io.IOException;
import java.util.Optional;

/** Obtains user names and passwords from flags or by prompting. */
public final class CredentialPrompt {
    private CredentialPrompt() {}

    /**
     * Returns the credentials from {@code --user} and {@code --password}, prompting for a missing
     * password.
     *
     * @param user {@code name} or {@code name:password}; empty for no authentication
     * @param password empty if {@code user} contains it or it must be prompted for
     */
    public static Optional<ClientConfig.Credentials> resolve(
            String user, String password, String prompt, Terminal terminal) {
        if (user.isEmpty()) return Optional.empty();
        if (!password.isEmpty()) return Optional.of(credentials(user, password));
        int colonIndex = user.indexOf(':');
        if (colonIndex >= 0) {
            return Optional.of(
                    credentials(user.substring(0, colonIndex), user.substring(colonIndex + 1)));
        }
        try {
            return Optional.of(credentials(user, readPassword(prompt, terminal)));
        } catch (IOException e) {
            throw new ExitException(ExitException.ERROR, String.valueOf(e.getMessage()));
        }
    }

    private static ClientConfig.Credentials credentials(String user, String password) {
        return new ClientConfig.Credentials(
                Latin1Strings.decodeUtf8(user), Latin1Strings.decodeUtf8(password));
    }

    /**
     * Prompts for a password without echo. Reads a line from standard input if there is no
     * terminal.
     */
    public static String readPassword(String prompt, Terminal terminal) throws IOException {
        terminal.print(prompt);
        terminal.flush();
        Console console = System.console();
        if (console != null && console.isTerminal()) {
            char[] passwordChars = console.readPassword();
            if (passwordChars == null) throw new IOException("EOF");
            return Latin1Strings.encodeUtf8(new String(passwordChars));
        }
        String line = terminal.readLine().orElse("");
        terminal.println("");
        return line;
    }

    /** Prompts for a new password and its confirmation. */
    public static String readNewPassword(String user, Terminal terminal) {
        try {
            String password = readPassword("Password of " + user + ": ", terminal);
            if (password.isEmpty()) throw ExitException.badArguments("empty password");
            String confirmation =
                    readPassword(
                            "Type password of " + user + " again for confirmation: ", terminal);
            if (!password.equals(confirmation)) {
                throw ExitException.badArguments("given passwords are different");
            }
            return password;
        } catch (IOException e) {
            throw ExitException.badArguments("failed to ask password: " + e.getMessage());
        }
    }
}
