package io.quorate.engine.state.auth;

import io.quorate.engine.state.index.HeapSize;
import io.quorate.engine.state.model.Permission;

import java.util.List;

/**
 * A stored role.
 *
 * @param permissions sorted by key
 */
public record Role(String name, List<Permission> permissions) {
    /** Returns an upper bound on the heap usage, including that of the maps during an update. */
    long memoryBytes() {
        long bytes = 192 + AuthState.memoryBytes(name);
        for (Permission permission : permissions) {
            bytes += 32 + HeapSize.ofArray(permission.key().length);
            bytes += HeapSize.ofArray(permission.rangeEnd().length);
        }
        return bytes;
    }
}
