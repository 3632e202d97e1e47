package io.quorate.engine.server.offline;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.quorate.api.common.ConfigException;
import io.quorate.engine.server.LiveMember;
import io.quorate.engine.server.config.ServerConfig.Storage;
import io.quorate.engine.server.storage.MemberDescriptor;
import io.quorate.engine.server.storage.MemberLayout;

import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.Optional;

@Timeout(180)
class BackendChangeTest {
    @TempDir Path directory;

    @Test
    @Tag("T26")
    void changeAfterCrashKeepsWritesThatAreOnlyInTheLog() throws Exception {
        Path dataDir = directory.resolve("crashed");
        int hash;
        try (LiveMember member = new LiveMember(directory.resolve("data"), "file")) {
            for (int i = 0; i < 20; i++) member.put("key" + i, "value" + i);
            hash = member.hashKv();
            member.copyAsCrashed(dataDir);
        }
        try (LiveMember member = new LiveMember(dataDir, "xodus")) {
            assertEquals("value19", member.get("key19"));
            assertEquals(hash, member.hashKv());
        }
        MemberLayout layout = MemberLayout.of(dataDir);
        assertPlugins(layout, "xodus", "xodus");
        assertFalse(Files.exists(layout.memberDir().resolve("backup-quorate-1")));
    }

    @Test
    @Tag("T26")
    void eachStoreChangesSeparatelyWithAWalDirectory() throws Exception {
        MemberLayout layout =
                new MemberLayout(directory.resolve("data"), Optional.of(directory.resolve("wal")));
        long revision = 1;
        for (String plugins : List.of("xodus xodus", "file xodus", "file file")) {
            String[] names = plugins.split(" ");
            try (LiveMember member =
                    new LiveMember(layout, storage(names[0], names[1], Map.of()))) {
                assertEquals(++revision, member.put("key", plugins));
            }
            assertPlugins(layout, names[0], names[1]);
        }
    }

    @Test
    void rejectedConfigurationChangesNothing() throws Exception {
        MemberLayout layout = MemberLayout.of(directory);
        try (LiveMember member = new LiveMember(directory, "file")) {
            member.put("key", "value");
        }
        Map<String, String> typo = Map.of("state.cache-byte", "1MiB");
        Map.of(
                        "did you mean \"xodus\"", storage("xodus", "xodos", Map.of()),
                        "does not persist data", storage("xodus", "memory", Map.of()),
                        "cache-byte", storage("xodus", "xodus", Map.of("xodus", typo)),
                        "stores neither", storage("xodus", "xodus", Map.of("file", typo)))
                .forEach((expected, storage) -> {
                    String message =
                            assertThrows(
                                            ConfigException.class,
                                            () -> new LiveMember(layout, storage))
                                    .getMessage();
                    assertTrue(message.contains(expected), message);
                    assertPlugins(layout, "file", "file");
                    assertFalse(Files.exists(layout.logDir().resolve("quorate.staged")));
                });
        try (LiveMember member = new LiveMember(directory, "file")) {
            assertEquals("value", member.get("key"));
        }
    }

    private static Storage storage(
            String log, String state, Map<String, Map<String, String>> settings) {
        return new Storage(log, state, settings, Optional.empty());
    }

    private static void assertPlugins(MemberLayout layout, String log, String state) {
        assertEquals(Optional.of(log), MemberLayout.pluginOf(layout.logDir()));
        assertEquals(Optional.of(state), MemberLayout.pluginOf(layout.stateDir()));
        assertEquals(
                Optional.of(new MemberDescriptor(log, state, "tcp")),
                MemberDescriptor.read(layout));
    }
}
