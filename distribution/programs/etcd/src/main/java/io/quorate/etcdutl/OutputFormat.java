package io.quorate.etcdutl;

import static java.util.stream.Collectors.joining;

import io.quorate.api.common.ByteSizes;
import io.quorate.cli.Invocation;
import io.quorate.cli.terminal.ExitException;
import io.quorate.cli.terminal.Table;
import io.quorate.cli.terminal.Terminal;
import io.quorate.engine.formats.bbolt.SnapshotStatus;
import io.quorate.engine.state.mvcc.KvHash;

import java.util.Arrays;
import java.util.List;
import java.util.Locale;
import java.util.function.Function;
import java.util.stream.Stream;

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

    /**
     * One value of a result.
     *
     * @param field its name in the fields format
     * @param jsonName its name in JSON
     * @param heading its name in a table
     * @param value a number or a string, for the fields format and JSON
     * @param text the value for people, in the simple format and in a table
     */
    private record Column(
            String field, String jsonName, String heading, Object value, String text) {
        Column(String field, String jsonName, String heading, Object value) {
            this(field, jsonName, heading, value, value.toString());
        }

        String toJson() {
            return "\""
                    + jsonName
                    + "\":"
                    + (value instanceof String ? "\"" + value + "\"" : value);
        }
    }

    /** Prints a status as etcd 3.7 does, or as etcd 3.5 does if {@code legacy} is set. */
    void print(SnapshotStatus status, boolean legacy, Terminal terminal) {
        long keys = legacy ? status.totalRecords() : status.totalKeys();
        long hash = Integer.toUnsignedLong(status.hash());
        long size = status.totalBytes();
        Column[] columns = {
            new Column("Hash", "hash", "hash", hash, Long.toHexString(hash)),
            new Column("Revision", "revision", "revision", status.revision()),
            new Column("Keys", "totalKey", "total keys", keys),
            new Column("Size", "totalSize", "total size", size, ByteSizes.format(size)),
            new Column("Version", "version", "version", status.version())
        };
        if (legacy) {
            print(terminal, Table::renderAscii, Arrays.copyOf(columns, columns.length - 1));
        } else {
            print(terminal, Table::render, columns);
        }
    }

    void print(KvHash hash, Terminal terminal) {
        long compacted = hash.compactRevision();
        print(
                terminal,
                Table::render,
                new Column("Hash", "hash", "hash", Integer.toUnsignedLong(hash.hash())),
                new Column("Hash revision", "hashRevision", "hash revision", hash.hashRevision()),
                new Column("Compact revision", "compactRevision", "compact revision", compacted));
    }

    private void print(Terminal terminal, Function<Table, String> renderer, Column... columns) {
        List<String> texts = Stream.of(columns).map(Column::text).toList();
        switch (this) {
            case SIMPLE -> terminal.println(String.join(", ", texts));
            case FIELDS -> {
                for (Column column : columns) {
                    terminal.println("\"" + column.field + "\" : " + column.value);
                }
            }
            case JSON ->
                    terminal.println(
                            Stream.of(columns).map(Column::toJson).collect(joining(",", "{", "}")));
            case TABLE -> {
                List<String> headings = Stream.of(columns).map(Column::heading).toList();
                terminal.print(renderer.apply(new Table(headings, List.of(texts))));
            }
            case PROTOBUF ->
                    throw new ExitException(
                            ExitException.BAD_FEATURE, "protobuf not supported as output format");
        }
    }
}
