package io.quorate.engine.server;

import static io.quorate.engine.server.LiveMember.httpGet;
import static io.quorate.engine.settings.SecuritySettings.BCRYPT_COST;
import static io.quorate.engine.settings.SecuritySettings.ROOT_PASSWORD;
import static io.quorate.engine.settings.SecuritySettings.ROOT_PASSWORD_FILE;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import static java.nio.charset.StandardCharsets.ISO_8859_1;

import io.grpc.Status;
import io.quorate.api.common.MemberUrl;
import io.quorate.engine.auth.Passwords;
import io.quorate.engine.node.Node;
import io.quorate.engine.server.config.ServerConfig;
import io.quorate.engine.state.command.AuthCommand;
import io.quorate.engine.state.command.Command;
import io.quorate.engine.state.model.Alarm;
import io.quorate.engine.state.model.EtcdError;

import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutionException;

/** Tests {@code --root-password-file}. */
class RootAccountIT extends ClusterTestBase {
    private static final Passwords PASSWORDS = new Passwords(Passwords.MIN_COST);

    @Test
    void concurrentMembersServeOnlyOnceAuthIsEnabled() throws Exception {
        List<String> names = List.of("a", "b", "c");
        for (String name : names) reservePeerUrl(name);
        List<LiveMember> servers = new ArrayList<>();
        List<CompletableFuture<Boolean>> enabledWhenReady = new ArrayList<>();
        for (String name : names) {
            LiveMember server = start(withPassword(config(name, name, false), "secret\n"));
            servers.add(server);
            enabledWhenReady.add(server.server.ready().thenApply(_ -> isEnabled(server.node())));
        }

        // These requests arrive before the members are ready.
        LiveMember last = servers.getLast();
        assertRejected(
                "etcdserver: user name is empty",
                Status.Code.INVALID_ARGUMENT,
                () -> put(last, "key", "value"));
        var v2 = assertThrows(IOException.class, () -> last.httpGet("/v2/keys/"));
        assertTrue(v2.toString().contains("response code: 401"), v2::toString);

        for (var enabled : enabledWhenReady) assertTrue(enabled.get());
        for (LiveMember server : servers) assertPassword("secret", server.node());
    }

    @Test
    void learnerEnablesAuthDespiteNoSpaceAlarm() throws Exception {
        LiveMember leader = bootstrap("a").getFirst();
        var alarm = new Alarm(leader.id(), Alarm.NOSPACE);
        leader.node().kv().propose(new Command.RaiseAlarm(alarm)).get();
        MemberUrl url = reservePeerUrl("b");
        retryChange(() -> addLearner(leader, url.text()));

        LiveMember learner = start(withPassword(config("b", "b", true), "secret")).awaitReady();

        assertTrue(learner.node().cluster().isLearner());
        assertEquals(List.of(alarm), learner.node().state().alarms());
        assertPassword("secret", learner.node());
    }

    /** Each run stops after one step, like a member that crashes, and has another password. */
    @Test
    void resumesAfterEveryStepAndKeepsTheFirstPassword() throws Exception {
        Node node = openNode();
        List<AuthCommand> proposed = new ArrayList<>();
        for (int run = 0; run < 5; run++) {
            int before = proposed.size();
            boolean enabled =
                    account("password" + run)
                            .enableAuth(
                                    node.auth()::state,
                                    step -> {
                                        proposed.add(step);
                                        return node.kv().propose(step);
                                    },
                                    () -> proposed.size() > before);
            assertEquals(run >= 3, enabled);
        }

        assertEquals(4, proposed.size(), proposed::toString);
        assertEquals(List.of("root"), node.auth().state().roleNames());
        assertPassword("password0", node);
    }

    /** The first proposal is lost, and all others are applied although they time out. */
    @Test
    void retriesAfterTimeouts() throws Exception {
        Node node = openNode();
        List<AuthCommand> proposed = new ArrayList<>();

        assertTrue(
                account("secret")
                        .enableAuth(
                                node.auth()::state,
                                step -> {
                                    if (!proposed.isEmpty()) node.kv().propose(step).join();
                                    proposed.add(step);
                                    return CompletableFuture.failedFuture(
                                            EtcdError.TIMEOUT.exception());
                                },
                                () -> false));

        assertEquals(5, proposed.size(), proposed::toString);
        assertPassword("secret", node);
    }

    @Test
    void memberThatFailsBeforeItIsReadyServesNoClient() throws Exception {
        var server =
                EtcdServer.start(
                        singleMember(),
                        _ -> {
                            throw new IllegalStateException("injected");
                        });
        resources.add(server);
        assertThrows(ExecutionException.class, server.ready()::get);

        assertThrows(IOException.class, () -> httpGet(server.clientUrls().getFirst(), "/version"));
    }

    @ParameterizedTest
    @ValueSource(strings = {"%s\n\n", "\u00ef\u00bb\u00bf%s\r\n", "\n%s \n"})
    void passwordIsTheSameHoweverTheFileWasSaved(String form) throws Exception {
        String password = "x".repeat(70) + " y";
        ServerConfig config = withPassword(singleMember(), form.formatted(password));

        assertPassword(password, start(config).awaitReady().node());
    }

    @ParameterizedTest
    @ValueSource(
            strings = {
                "",
                "\n",
                "\r\n",
                "hunter\u00ff",
                "# hunter\nhunter",
                "hunter-0123456789012345678901234567890123456789012345678901234567890123456"
            })
    void rejectsInvalidPasswordBeforeCreatingData(String content) throws Exception {
        ServerConfig config = withPassword(singleMember(), content);

        String message = assertThrows(StartException.class, () -> start(config)).toString();

        assertTrue(message.contains(directory.resolve("password") + " "), message);
        assertFalse(message.contains("hunter"), message);
        assertFalse(Files.exists(directory.resolve("data")));
    }

    @ParameterizedTest
    @ValueSource(strings = {"secret", "secret\n"})
    void literalPasswordEnablesAuth(String text) throws Exception {
        ServerConfig config =
                singleMember().with(ROOT_PASSWORD, text).with(BCRYPT_COST, Passwords.MIN_COST);

        Node node = start(config).awaitReady().node();

        assertTrue(isEnabled(node));
        assertPassword("secret", node);
    }

    @Test
    void rejectsOverlongLiteralPassword() {
        ServerConfig config = singleMember().with(ROOT_PASSWORD, "hunter2".repeat(11));

        String message = assertThrows(StartException.class, () -> start(config)).toString();

        assertTrue(message.contains("1 to 72 bytes") && !message.contains("hunter"), message);
    }

    @Test
    void rejectsMissingFile() {
        ServerConfig config = singleMember().with(ROOT_PASSWORD_FILE, directory.resolve("absent"));

        String message = assertThrows(StartException.class, () -> start(config)).toString();

        assertTrue(message.contains("cannot read --root-password-file"), message);
    }

    private ServerConfig singleMember() {
        return TestConfigs.singleMember(directory.resolve("data"), "memory");
    }

    private Node openNode() throws Exception {
        return start(singleMember()).awaitReady().node();
    }

    private RootAccount account(String password) throws IOException {
        return RootAccount.read(withPassword(singleMember(), password)).orElseThrow();
    }

    private ServerConfig withPassword(ServerConfig config, String content) throws IOException {
        Path file = Files.writeString(directory.resolve("password"), content, ISO_8859_1);
        return config.with(ROOT_PASSWORD_FILE, file).with(BCRYPT_COST, Passwords.MIN_COST);
    }

    private static boolean isEnabled(Node node) {
        return node.auth().state().enabled();
    }

    private static void assertPassword(String expected, Node node) {
        assertTrue(isEnabled(node));
        assertTrue(PASSWORDS.matches(expected, node.auth().state().passwordHash("root")));
    }
}
