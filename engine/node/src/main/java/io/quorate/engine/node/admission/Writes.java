package io.quorate.engine.node.admission;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.quorate.engine.state.command.Command;
import io.quorate.engine.state.model.ZeroCopyBytes;
import io.quorate.engine.v2store.V2Command;
import io.quorate.engine.v2store.V2Path;
import io.quorate.engine.v2store.V2Store;
import io.quorate.spi.admission.Write;

import java.util.ArrayList;
import java.util.List;

/** Describes commands in the terms of the admission SPI. */
final class Writes {
    private static final byte[] NO_RANGE_END = {};

    /** Stands in for the name of an in-order key, and has the same length. */
    private static final String GENERATED_NAME = "0".repeat(20);

    private final List<Write> writes = new ArrayList<>();

    private Writes() {}

    /** Returns the changes to keys that a valid command requests, in all of its branches. */
    static List<Write> of(Command command) {
        Writes collector = new Writes();
        collector.add(command);
        return collector.writes;
    }

    private void add(Command command) {
        switch (command) {
            case Command.Put put ->
                    writes.add(
                            put.request().getIgnoreValue()
                                    ? Write.touch(put.key(), put.request().getLease() != 0)
                                    : Write.put(
                                            put.key(),
                                            ZeroCopyBytes.of(put.request().getValue()),
                                            put.request().getLease() != 0));
            case Command.DeleteRange delete ->
                    writes.add(Write.delete(delete.key(), delete.rangeEnd()));
            case Command.Txn txn -> {
                txn.success().forEach(this::addWrite);
                txn.failure().forEach(this::addWrite);
            }
            case Command.V2Write(V2Command change) -> add(change);
            // Revoking a lease only hastens its expiry, which cannot be refused.
            default -> {}
        }
    }

    private void addWrite(Command.Op op) {
        if (op instanceof Command write) add(write);
    }

    private void add(V2Command command) {
        switch (command) {
            case V2Command.Set c ->
                    set(c.path(), c.value(), c.directory(), c.refresh(), c.expires());
            case V2Command.Create c -> {
                String path = c.inOrder() ? c.path() + "/" + GENERATED_NAME : c.path();
                set(path, c.value(), c.directory(), false, c.expires());
            }
            case V2Command.Update c -> set(c.path(), c.value(), false, c.refresh(), c.expires());
            case V2Command.CompareAndSwap c ->
                    set(c.path(), c.value(), false, c.refresh(), c.expires());
            case V2Command.Delete c -> delete(c.path(), c.recursive());
            case V2Command.CompareAndDelete c -> delete(c.path(), false);
            case V2Command.Expire _ -> {}
        }
    }

    private void set(String path, String value, boolean directory, boolean refresh, long expiry) {
        byte[] key = v2Key(path).getBytes(UTF_8);
        if (key.length == 0) return;
        boolean expires = expiry != 0;
        if (directory) {
            writes.add(Write.createDirectory(key, expires));
        } else if (refresh) {
            writes.add(Write.touch(key, expires));
        } else {
            writes.add(Write.put(key, value.getBytes(UTF_8), expires));
        }
    }

    private void delete(String path, boolean recursive) {
        String key = v2Key(path);
        if (key.isEmpty()) return;
        writes.add(Write.delete(key.getBytes(UTF_8), NO_RANGE_END));
        if (recursive) {
            writes.add(Write.delete((key + "/").getBytes(UTF_8), (key + "0").getBytes(UTF_8)));
        }
    }

    /** Returns the key that clients see; empty for the read-only root and for accounts. */
    private static String v2Key(String path) {
        String canonical = V2Path.clean(path);
        return canonical.startsWith(V2Store.KEYS_ROOT + "/")
                ? canonical.substring(V2Store.KEYS_ROOT.length())
                : "";
    }
}
