package io.quorate.engine.state.auth;

import io.quorate.engine.state.index.HeapSize;
import io.quorate.engine.state.model.Permission;

import java.util.List;

/**
 * A stored role, with an index of the keys that it allows. All its users share that index, as do
 * all auth revisions until the role changes. Immutable.
 */
public final class Role {
    private final String name;
    private final List<Permission> permissions;
    private final KeyRangeSet readable;
    private final KeyRangeSet writable;
    private final long memoryBytes;

    Role(String name, List<Permission> permissions) {
        this.name = name;
        this.permissions = permissions;
        this.readable = new KeyRangeSet(permissions.stream().filter(Permission::allowsReads));
        this.writable = new KeyRangeSet(permissions.stream().filter(Permission::allowsWrites));
        long bytes = 192 + AuthState.memoryBytes(name);
        for (Permission permission : permissions) {
            bytes += 32 + HeapSize.ofArray(permission.key().length);
            bytes += HeapSize.ofArray(permission.rangeEnd().length);
        }
        this.memoryBytes = bytes + readable.memoryBytes() + writable.memoryBytes();
    }

    public String name() {
        return name;
    }

    /** Returns the permissions, sorted by key. */
    public List<Permission> permissions() {
        return permissions;
    }

    /** Returns the keys that the role may write, or read if {@code write} is false. */
    KeyRangeSet allowedKeys(boolean write) {
        return write ? writable : readable;
    }

    /** Returns an upper bound on the heap usage, including that of the maps during an update. */
    long memoryBytes() {
        return memoryBytes;
    }

    @Override
    public boolean equals(Object other) {
        return other instanceof Role that
                && name.equals(that.name)
                && permissions.equals(that.permissions);
    }

    @Override
    public int hashCode() {
        return 31 * name.hashCode() + permissions.hashCode();
    }
}
