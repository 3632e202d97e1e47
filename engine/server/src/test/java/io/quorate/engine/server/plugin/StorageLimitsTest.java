package io.quorate.engine.server.plugin;

import static io.quorate.engine.settings.MemberSettings.MAX_REQUEST_BYTES;
import static io.quorate.engine.settings.PluginSettings.PLUGINS_DIR;
import static io.quorate.engine.settings.PluginSettings.STORAGE_DECORATOR;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.grpc.StatusRuntimeException;
import io.quorate.engine.server.LiveMember;
import io.quorate.engine.server.TestConfigs;
import io.quorate.engine.server.TestPluginBuilder;
import io.quorate.engine.server.config.ServerConfig;

import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

import java.nio.file.Path;

/** A member never passes a larger value to its storage than the plugins advertise. */
class StorageLimitsTest {
    /** Advertises the lowest limits that the SPI allows, and fails on a larger value. */
    private static final String STRICT_DECORATOR =
            """
            return new StorageDecorator() {
                public StorageProvider.Capabilities capabilities(StorageProvider.Capabilities backend) {
                    return new StorageProvider.Capabilities(32 << 10, 8 << 20, 64 << 20, true, false);
                }
                public RaftLogDecorator decorateLog(RaftLog log, StorageDecoratorEnv env) {
                    return new RaftLogDecorator(log) {
                        public java.util.concurrent.CompletableFuture<Void> append(java.util.List<LogEntry> entries, HardState state) {
                            return log.append(entries, state);
                        }
                        public java.util.List<LogEntry> read(long from, long to, long maxBytes) {
                            return log.read(from, to, maxBytes);
                        }
                    };
                }
                public StateStoreDecorator decorateState(StateStore state, StorageDecoratorEnv env) {
                    return new StateStoreDecorator(state) {
                        public java.util.concurrent.CompletableFuture<Void> commit(WriteBatch batch, LogPosition position, Durability durability) {
                            for (WriteBatch.Op op : batch.ops()) {
                                if (op instanceof WriteBatch.Put put && put.value().length > 8 << 20) {
                                    throw new IllegalArgumentException("the value is too large");
                                }
                            }
                            return state.commit(batch, position, durability);
                        }
                        public ReadView view() { return state.view(); }
                        public SnapshotInstaller beginInstall(LogPosition position) { return state.beginInstall(position); }
                    };
                }
            };
            """;

    @Test
    void requestsThatStorageCouldNotHoldAreRejected(@TempDir Path directory) throws Exception {
        Path plugins = directory.resolve("plugins");
        TestPluginBuilder.storageDecorator()
                .withMethod(
                        "public StorageDecorator create(io.quorate.spi.plugin.Settings settings)",
                        STRICT_DECORATOR)
                .install(plugins, "acme");
        ServerConfig config =
                TestConfigs.singleMember(directory.resolve("data"), "file")
                        .with(PLUGINS_DIR, plugins)
                        .with(STORAGE_DECORATOR, "acme")
                        .with(MAX_REQUEST_BYTES, 10 << 20);
        try (LiveMember member = new LiveMember(config)) {
            var rejection =
                    assertThrows(
                            StatusRuntimeException.class,
                            () -> member.put("k", "v".repeat(9 << 20)));
            assertEquals(
                    "etcdserver: request is too large", rejection.getStatus().getDescription());

            // The event of the second write holds both values.
            String largest = "value=" + "v".repeat((4 << 20) - 1024);
            for (int i = 0; i < 2; i++) {
                assertTrue(member.v2Request("/k", largest).startsWith("{\"action\":\"set\""));
            }
            String response = member.v2Request("/k", "value=" + "v".repeat(5 << 20));
            assertTrue(response.contains("too large"), () -> response.substring(0, 60));

            member.put("k", "small");
            assertEquals("small", member.get("k"));
        }
    }
}
