package io.quorate.privilege;

import io.quorate.api.common.ConfigException;
import io.quorate.api.common.Latin1Strings;
import io.quorate.api.common.Redaction;
import io.quorate.cli.Invocation;
import io.quorate.engine.server.storage.MemberLayout;
import io.quorate.engine.server.storage.Ownership;

import java.io.IOException;
import java.nio.file.Path;
import java.nio.file.attribute.UserPrincipal;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.stream.Collectors;

/**
 * Refuses a command with which another user could gain root's privileges, and names the command to
 * run instead. Has no effect for other users. Thread-safe.
 *
 * @param program the name of the script in {@code bin}
 * @param home the installation directory, whose owner is trusted
 */
public record RootGuard(String program, Optional<Path> home, Invocation invocation) {
    /** A plugin's directory, and its jars. */
    private static final int PLUGIN_DEPTH = 2;

    /**
     * Checks a member whose stores the command opens, which can modify them.
     *
     * @throws ConfigException if it belongs to another user
     */
    public void checkMember(MemberLayout layout) throws IOException {
        Optional<UserPrincipal> owner = Ownership.otherOwner(layout);
        if (owner.isEmpty()) return;
        throw refusal(
                "%s belongs to user %s, and root does not modify another user's member (if the member runs as root, see docs/operations/hardening.md)"
                        .formatted(layout.dataDir(), owner.get().getName()),
                owner.get());
    }

    /**
     * Checks a plugin directory that the command loads or changes.
     *
     * @throws ConfigException if another user owns it, a parent directory or a plugin
     */
    public void checkPlugins(Path directory) throws IOException {
        var owners = new ArrayList<>(Ownership.otherOwners(directory, PLUGIN_DEPTH));
        if (home.isPresent()) owners.removeAll(Ownership.otherOwners(home.get().resolve("lib"), 0));
        if (owners.isEmpty()) return;
        throw refusal(
                "user %s can change the plugins in %s, so root does not use them (for root, install them in a directory that only root controls)"
                        .formatted(owners.getFirst().getName(), directory),
                owners.getFirst());
    }

    private ConfigException refusal(String reason, UserPrincipal owner) {
        String user = owner.getName();
        // sudo rejects a user without an account, as the owner of a container's volume often is.
        List<String> words =
                new ArrayList<>(
                        user.matches("[0-9]+")
                                ? List.of(
                                        "setpriv",
                                        "--reuid=" + user,
                                        "--regid=" + user,
                                        "--clear-groups")
                                : List.of("sudo", "-u", user));
        words.add(home.map(path -> path.resolve("bin/" + program).toString()).orElse(program));
        String previous = "";
        for (String argument : invocation.commandLine()) {
            words.add(redact(previous, Latin1Strings.decodeUtf8(argument)));
            previous = argument;
        }
        return new ConfigException(
                reason
                        + "; run this instead:\n  "
                        + words.stream().map(RootGuard::quote).collect(Collectors.joining(" ")));
    }

    /** Hides the value of a plugin setting, which may be a secret, unless it names a file. */
    private static String redact(String previous, String argument) {
        boolean isSetting =
                previous.matches("--\\w+-setting") || argument.matches("(?s)--\\w+-setting=.*");
        return isSetting && !argument.matches("[^,]*-file=[^,]*")
                ? argument.replaceFirst("(?s)(\\.[^=]*=).*", "$1VALUE")
                : Redaction.maskUrlCredentials(argument);
    }

    private static String quote(String word) {
        return word.matches("[\\w@%+=:,./-]+") ? word : "'" + word.replace("'", "'\\''") + "'";
    }
}
