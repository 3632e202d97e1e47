package io.quorate.etcd.flags;

import io.quorate.etcd.flags.ServerFlag.Section;
import io.quorate.etcd.flags.ServerFlag.Support;
import io.quorate.etcd.flags.ServerFlag.Type;

import java.util.List;

/** Flags of the memory budget. etcd has no equivalents. */
final class MemoryFlags {
    static final List<ServerFlag> ALL =
            List.of(
                    ServerFlag.of(
                            "memory-limit",
                            Section.MEMORY,
                            Type.SIZE,
                            "0",
                            "the container's memory limit",
                            Support.SUPPORTED,
                            "Maximum resident memory of the process, for example 512MiB. The heap,"
                                    + " caches and buffers are sized from it.",
                            "A lower container (cgroup) limit takes precedence. Without any limit,"
                                    + " the heap is a quarter of the host's memory."));

    private MemoryFlags() {}
}
