package io.quorate.engine.server;

import static io.quorate.engine.settings.SecuritySettings.BCRYPT_COST;
import static io.quorate.engine.settings.SecuritySettings.ROOT_PASSWORD;
import static io.quorate.engine.settings.SecuritySettings.ROOT_PASSWORD_FILE;

import static java.lang.System.Logger.Level.INFO;
import static java.lang.System.Logger.Level.WARNING;
import static java.nio.charset.StandardCharsets.UTF_8;

import io.quorate.api.common.ConfigException;
import io.quorate.api.common.LogFields;
import io.quorate.api.common.TextFiles;
import io.quorate.engine.auth.Passwords;
import io.quorate.engine.server.config.ServerConfig;
import io.quorate.engine.state.auth.AuthState;
import io.quorate.engine.state.command.AuthCommand;

import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.locks.LockSupport;
import java.util.function.BooleanSupplier;
import java.util.function.Function;
import java.util.function.Supplier;

/**
 * Implements {@code --root-password-file} and {@code --root-password}: proposes what {@code etcdctl
 * user add root} and {@code etcdctl auth enable} would. Immutable.
 *
 * <p>Each step is chosen from the applied state alone, and has no effect if it is applied again.
 * Members can therefore run concurrently, and continue where a crashed one stopped. The proposals
 * are anonymous, so one that is delayed until auth is enabled is rejected.
 */
final class RootAccount {
    private static final System.Logger LOG = LogFields.logger("io.quorate.engine.server");
    private static final String ROOT = "root";
    private static final Duration RETRY_DELAY = Duration.ofMillis(500);

    private final String password;
    private final int bcryptCost;

    private RootAccount(String password, int bcryptCost) {
        this.password = password;
        this.bcryptCost = bcryptCost;
    }

    /**
     * Reads the password, if one is configured. As in Bitnami's image, the file takes precedence.
     *
     * @throws ConfigException if it is unreadable or invalid
     */
    static Optional<RootAccount> read(ServerConfig config) {
        return config.get(ROOT_PASSWORD_FILE)
                .map(RootAccount::readPassword)
                .or(() -> literalPassword(config.get(ROOT_PASSWORD)))
                .map(password -> new RootAccount(password, config.get(BCRYPT_COST)));
    }

    private static Optional<String> literalPassword(String text) {
        // A Kubernetes Secret that was created from a file ends with a line break.
        String password = text.endsWith("\n") ? text.substring(0, text.length() - 1) : text;
        if (text.isEmpty()) return Optional.empty();
        if (isValid(password)) return Optional.of(password);
        throw new ConfigException(
                "%s must be one line of 1 to %d bytes; create one with \"openssl rand -hex 16\""
                        .formatted(ROOT_PASSWORD, Passwords.MAX_PASSWORD_BYTES));
    }

    private static boolean isValid(String password) {
        return password.lines().count() == 1
                && password.getBytes(UTF_8).length <= Passwords.MAX_PASSWORD_BYTES;
    }

    private static String readPassword(Path file) {
        String password;
        try {
            password = TextFiles.readSecret(file);
        } catch (IOException e) {
            throw new ConfigException(
                    "cannot read " + ROOT_PASSWORD_FILE + ": " + e.getMessage(), e);
        }
        if (isValid(password)) return password;
        throw new ConfigException(
                "%s %s must hold one line with a password of at most %d bytes; create one with \"openssl rand -hex 16\""
                        .formatted(ROOT_PASSWORD_FILE, file, Passwords.MAX_PASSWORD_BYTES));
    }

    /**
     * Blocks until auth is enabled, retrying after any failed proposal.
     *
     * @param state the applied state of a member that has caught up with the log
     * @param proposer proposes a command without credentials, and completes once it is applied
     * @return false if {@code stopped} became true first
     */
    boolean enableAuth(
            Supplier<AuthState> state,
            Function<AuthCommand, CompletableFuture<?>> proposer,
            BooleanSupplier stopped) {
        for (AuthState auth = state.get(); !auth.enabled(); auth = state.get()) {
            if (stopped.getAsBoolean()) return false;
            AuthCommand step = nextStep(auth);
            try {
                proposer.apply(step).join();
            } catch (CompletionException e) {
                // A change of the state means that another member was faster.
                if (!auth.equals(state.get()) || stopped.getAsBoolean()) continue;
                LOG.log(
                        WARNING,
                        "failed to enable authentication; clients are not served until a retry succeeds",
                        LogFields.of("error", String.valueOf(e.getCause())));
                LockSupport.parkNanos(RETRY_DELAY.toNanos());
            }
        }
        LOG.log(INFO, "authentication is enabled, as " + ROOT_PASSWORD_FILE + " requires");
        return true;
    }

    private AuthCommand nextStep(AuthState auth) {
        if (!auth.hasUser(ROOT)) {
            String hash = new Passwords(bcryptCost).hash(password);
            return new AuthCommand.UserAdd(ROOT, hash, /* noPassword= */ false);
        }
        if (auth.role(ROOT).isEmpty()) return new AuthCommand.RoleAdd(ROOT);
        if (!auth.hasRole(ROOT, ROOT)) return new AuthCommand.UserGrantRole(ROOT, ROOT);
        return new AuthCommand.Enable();
    }
}
