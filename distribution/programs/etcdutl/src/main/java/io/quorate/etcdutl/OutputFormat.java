package io.quorate.etcdutl;

import io.quorate.api.common.ByteSizes;
import io.quorate.cli.Invocation;
import io.quorate.cli.terminal.ExitException;
import io.quorate.cli.terminal.Table;
import io.quorate.cli.terminal.Terminal;
import io.quorate.engine.formats.bbolt.SnapshotStatus;
import io.quorate.engine.state.mvcc.KvHash;

import java.util.List;
import java.util.Locale;

/** The output formats of {@code --write-out}. */
enum OutputFormat {
    SIMPLE,
    FIELDS,
    JSON,
    TABLE,
    PROTOBUF;

    /**
     * Returns the format selected by {@code --write-out}.
     *
     * @throws ExitException if the format is unknown
     */
    static OutputFormat of(Invocation invocation) {
        String name = invocation.flags().getString(Etcdutl.WRITE_OUT_FLAG);
        for (OutputFormat format : values()) {
            if (format.name().toLowerCase(Locale.ROOT).equals(name)) return format;
        }
        throw new ExitException(ExitException.BAD_FEATURE, "unsupported output format");
    }

    void print(SnapshotStatus status, Terminal terminal) {
        String hash = Integer.toHexString(status.hash());
        String size = ByteSizes.format(status.totalBytes());
        long revision = status.revision();
        long keyCount = status.totalKeys();
        switch (this) {
            case SIMPLE ->
                    terminal.println(
                            hash
                                    + ", "
                                    + revision
                                    + ", "
                                    + keyCount
                                    + ", "
                                    + size
                                    + ", "
                                    + status.version());
            case FIELDS -> {
                terminal.println("\"Hash\" : " + Integer.toUnsignedString(status.hash()));
                terminal.println("\"Revision\" : " + revision);
                terminal.println("\"Keys\" : " + keyCount);
                terminal.println("\"Size\" : " + status.totalBytes());
                terminal.println("\"Version\" : " + status.version());
            }
            case JSON ->
                    terminal.println(
                            "{\"hash\":"
                                    + Integer.toUnsignedString(status.hash())
                                    + ",\"revision\":"
                                    + revision
                                    + ",\"totalKey\":"
                                    + keyCount
                                    + ",\"totalSize\":"
                                    + status.totalBytes()
                                    + ",\"version\":\""
                                    + status.version()
                                    + "\"}");
            case TABLE ->
                    terminal.print(
                            new Table(
                                            List.of(
                                                    "hash",
                                                    "revision",
                                                    "total keys",
                                                    "total size",
                                                    "version"),
                                            List.of(
                                                    List.of(
                                                            hash,
                                                            String.valueOf(revision),
                                                            String.valueOf(keyCount),
                                                            size,
                                                            status.version())))
                                    .render());
            case PROTOBUF -> throw protobufUnsupportedError();
        }
    }

    void print(KvHash hash, Terminal terminal) {
        String hashValue = Integer.toUnsignedString(hash.hash());
        String revision = String.valueOf(hash.hashRevision());
        String compactRevision = String.valueOf(hash.compactRevision());
        switch (this) {
            case SIMPLE -> terminal.println(hashValue + ", " + revision + ", " + compactRevision);
            case FIELDS -> {
                terminal.println("\"Hash\" : " + hashValue);
                terminal.println("\"Hash revision\" : " + revision);
                terminal.println("\"Compact revision\" : " + compactRevision);
            }
            case JSON ->
                    terminal.println(
                            "{\"hash\":"
                                    + hashValue
                                    + ",\"hashRevision\":"
                                    + revision
                                    + ",\"compactRevision\":"
                                    + compactRevision
                                    + "}");
            case TABLE ->
                    terminal.print(
                            new Table(
                                            List.of("hash", "hash revision", "compact revision"),
                                            List.of(List.of(hashValue, revision, compactRevision)))
                                    .render());
            case PROTOBUF -> throw protobufUnsupportedError();
        }
    }

    private static ExitException protobufUnsupportedError() {
        return new ExitException(
                ExitException.BAD_FEATURE, "protobuf not supported as output format");
    }
}
