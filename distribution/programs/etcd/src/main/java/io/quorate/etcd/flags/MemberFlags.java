package io.quorate.etcd.flags;

import io.quorate.etcd.flags.ServerFlag.Section;
import io.quorate.etcd.flags.ServerFlag.Support;
import io.quorate.etcd.flags.ServerFlag.Type;

import java.util.List;

/** Flags for a single member: storage locations, listen addresses and request limits. */
final class MemberFlags {
    /** The flags, in the order of the help text. */
    static final List<ServerFlag> ALL =
            List.of(
                    ServerFlag.of(
                            "name",
                            Section.MEMBER,
                            Type.STRING,
                            "default",
                            "",
                            Support.SUPPORTED,
                            "Human-readable name of this member, which identifies it in"
                                    + " --initial-cluster.",
                            ""),
                    ServerFlag.of(
                            "data-dir",
                            Section.MEMBER,
                            Type.STRING,
                            "",
                            "${name}.etcd",
                            Support.SUPPORTED,
                            "Path of the data directory.",
                            ""),
                    ServerFlag.of(
                            "wal-dir",
                            Section.MEMBER,
                            Type.STRING,
                            "",
                            "",
                            Support.SUPPORTED,
                            "Path of a separate directory for the write-ahead log (WAL), typically"
                                    + " on a dedicated disk.",
                            "Defaults to member/log in the data directory."),
                    ServerFlag.of(
                            "snapshot-count",
                            Section.MEMBER,
                            Type.UNSIGNED,
                            "10000",
                            "",
                            Support.SUPPORTED,
                            "Number of applied entries between checkpoints of the state store.",
                            "A checkpoint is deferred until these entries total 32 MiB or their"
                                    + " number reaches twenty times this value. It happens earlier if"
                                    + " applying them has taken 5 seconds."),
                    ServerFlag.of(
                            "heartbeat-interval",
                            Section.MEMBER,
                            Type.UNSIGNED,
                            "100",
                            "",
                            Support.SUPPORTED,
                            "Interval between leader heartbeats, in milliseconds.",
                            ""),
                    ServerFlag.of(
                            "election-timeout",
                            Section.MEMBER,
                            Type.UNSIGNED,
                            "1000",
                            "",
                            Support.SUPPORTED,
                            "Time without a leader after which a member starts an election, in"
                                    + " milliseconds.",
                            "Must be at least five heartbeat intervals and at most 50000."),
                    ServerFlag.of(
                            "initial-election-tick-advance",
                            Section.MEMBER,
                            Type.BOOL,
                            "true",
                            "",
                            Support.SUPPORTED,
                            "Shorten the first election timeout to two heartbeat intervals once two"
                                    + " other members are connected.",
                            "A single-member cluster never waits."),
                    ServerFlag.of(
                            "listen-peer-urls",
                            Section.MEMBER,
                            Type.URLS,
                            "http://localhost:2380",
                            "",
                            Support.SUPPORTED,
                            "URLs on which to listen for peer traffic.",
                            "Use http or https with an IP address or localhost, or unix://PATH or"
                                    + " unixs://PATH."),
                    ServerFlag.of(
                            "listen-client-urls",
                            Section.MEMBER,
                            Type.URLS,
                            "http://localhost:2379",
                            "",
                            Support.SUPPORTED,
                            "URLs on which to listen for client traffic, both gRPC and HTTP.",
                            "Use http or https with an IP address or localhost, or unix://PATH or"
                                    + " unixs://PATH. Requires --advertise-client-urls."),
                    ServerFlag.of(
                            "listen-client-http-urls",
                            Section.MEMBER,
                            Type.URLS,
                            "",
                            "",
                            Support.SUPPORTED,
                            "URLs on which to listen for HTTP client traffic only;"
                                    + " --listen-client-urls then serves only gRPC.",
                            "Same syntax as --listen-client-urls; the two must not share an"
                                    + " address."),
                    ServerFlag.of(
                            "max-snapshots",
                            Section.MEMBER,
                            Type.UNSIGNED,
                            "5",
                            "",
                            Support.NO_EFFECT,
                            "Maximum number of snapshot files to retain (0 is unlimited).",
                            "The storage plugin manages its own retention."),
                    ServerFlag.of(
                            "max-wals",
                            Section.MEMBER,
                            Type.UNSIGNED,
                            "5",
                            "",
                            Support.NO_EFFECT,
                            "Maximum number of WAL files to retain (0 is unlimited).",
                            "The storage plugin manages its own retention."),
                    ServerFlag.of(
                            "memory-mlock",
                            Section.MEMBER,
                            Type.BOOL,
                            "false",
                            "",
                            Support.SUPPORTED,
                            "Lock the server's memory to prevent swapping.",
                            "Linux only. Locks the whole process, so the limit on locked memory"
                                    + " must be lifted (LimitMEMLOCK=infinity)."),
                    ServerFlag.of(
                            "quota-backend-bytes",
                            Section.MEMBER,
                            Type.INTEGER,
                            "0",
                            "",
                            Support.SUPPORTED,
                            "Storage quota in bytes, above which writes are rejected; 0 means 2"
                                    + " GiB.",
                            ""),
                    ServerFlag.of(
                            "backend-bbolt-freelist-type",
                            Section.MEMBER,
                            Type.STRING,
                            "map",
                            "",
                            Support.NO_EFFECT,
                            "Freelist type of etcd's bbolt backend.",
                            "This server does not store its data in bbolt."),
                    ServerFlag.of(
                            "backend-batch-interval",
                            Section.MEMBER,
                            Type.DURATION,
                            "",
                            "",
                            Support.NO_EFFECT,
                            "Maximum time for which etcd's bbolt backend batches writes.",
                            "This server does not store its data in bbolt."),
                    ServerFlag.of(
                            "backend-batch-limit",
                            Section.MEMBER,
                            Type.INTEGER,
                            "0",
                            "",
                            Support.NO_EFFECT,
                            "Maximum number of writes that etcd's bbolt backend batches.",
                            "This server does not store its data in bbolt."),
                    ServerFlag.of(
                            "max-txn-ops",
                            Section.MEMBER,
                            Type.UNSIGNED,
                            "128",
                            "",
                            Support.SUPPORTED,
                            "Maximum number of operations in a transaction.",
                            ""),
                    ServerFlag.of(
                            "max-request-bytes",
                            Section.MEMBER,
                            Type.UNSIGNED,
                            "1572864",
                            "",
                            Support.SUPPORTED,
                            "Maximum size of a client request, in bytes.",
                            ""),
                    ServerFlag.of(
                            "max-concurrent-streams",
                            Section.MEMBER,
                            Type.UNSIGNED_32,
                            "4294967295",
                            "math.MaxUint32",
                            Support.SUPPORTED,
                            "Maximum number of concurrent streams per client connection.",
                            ""),
                    ServerFlag.of(
                            "grpc-keepalive-min-time",
                            Section.MEMBER,
                            Type.DURATION,
                            "5s",
                            "",
                            Support.SUPPORTED,
                            "Minimum interval that a client must leave between keepalive pings.",
                            ""),
                    ServerFlag.of(
                            "grpc-keepalive-interval",
                            Section.MEMBER,
                            Type.DURATION,
                            "2h",
                            "",
                            Support.SUPPORTED,
                            "Idle time after which the server pings a client (0 disables pings).",
                            ""),
                    ServerFlag.of(
                            "grpc-keepalive-timeout",
                            Section.MEMBER,
                            Type.DURATION,
                            "20s",
                            "",
                            Support.SUPPORTED,
                            "Time to wait for the response to a keepalive ping before closing the"
                                    + " connection (0 disables pings).",
                            ""),
                    ServerFlag.of(
                            "socket-reuse-port",
                            Section.MEMBER,
                            Type.BOOL,
                            "false",
                            "",
                            Support.SUPPORTED,
                            "Set SO_REUSEPORT, so that several processes can listen on the same"
                                    + " port.",
                            "Applies to client, metrics and peer listeners."),
                    ServerFlag.of(
                            "socket-reuse-address",
                            Section.MEMBER,
                            Type.BOOL,
                            "false",
                            "",
                            Support.NO_EFFECT,
                            "Set SO_REUSEADDR, so that a port in the TIME_WAIT state can be bound.",
                            "This server always sets it."),
                    ServerFlag.of(
                            "enable-grpc-gateway",
                            Section.MEMBER,
                            Type.BOOL,
                            "true",
                            "",
                            Support.SUPPORTED,
                            "Serve the v3 API as JSON over HTTP under /v3.",
                            ""),
                    ServerFlag.of(
                            "enable-v2",
                            Section.MEMBER,
                            Type.BOOL,
                            "true",
                            "",
                            Support.SUPPORTED,
                            "Serve the v2 API under /v2.",
                            "Can be disabled for Kubernetes, which does not use it."),
                    ServerFlag.of(
                            "raft-read-timeout",
                            Section.MEMBER,
                            Type.DURATION,
                            "5s",
                            "",
                            Support.NO_EFFECT,
                            "Read timeout of peer connections.",
                            "The transport plugin has its own timeout settings."),
                    ServerFlag.of(
                            "raft-write-timeout",
                            Section.MEMBER,
                            Type.DURATION,
                            "5s",
                            "",
                            Support.NO_EFFECT,
                            "Write timeout of peer connections.",
                            "The transport plugin has its own timeout settings."),
                    ServerFlag.of(
                            "feature-gates",
                            Section.MEMBER,
                            Type.FEATURE_GATES,
                            "",
                            "",
                            Support.SUPPORTED,
                            "Feature gates for experimental features, for example A=true,B=false.",
                            "CompactHashCheck, InitialCorruptCheck, LeaseCheckpoint and"
                                    + " LeaseCheckpointPersist are supported; etcd's other gates"
                                    + " are accepted and have no effect."),
                    ServerFlag.of(
                            "config-file",
                            Section.MEMBER,
                            Type.STRING,
                            "",
                            "",
                            Support.SUPPORTED,
                            "Path of a YAML configuration file. If set, other flags and environment"
                                    + " variables are ignored.",
                            "Durations in the file are integer nanoseconds."),
                    ServerFlag.of(
                            "version",
                            Section.MEMBER,
                            Type.BOOL,
                            "false",
                            "",
                            Support.SUPPORTED,
                            "Print the version and exit.",
                            ""));

    private MemberFlags() {}
}
