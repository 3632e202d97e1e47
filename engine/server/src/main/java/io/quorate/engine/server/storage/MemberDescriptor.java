package io.quorate.engine.server.storage;

import static io.quorate.engine.settings.PluginSettings.TRANSPORT;

import io.quorate.api.common.ConfigException;
import io.quorate.api.common.DurableFiles;
import io.quorate.api.common.FileErrors;
import io.quorate.engine.server.config.ServerConfig;
import io.quorate.engine.server.plugin.StorageName;
import io.quorate.spi.storage.StorageException;
import io.quorate.spi.storage.StorageProvider.Part;

import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;

/**
 * The file {@code member/descriptor}: the format version of the data directory, and the plugins
 * that the member uses unless flags select others. It has one {@code key=value} per line and is
 * replaced atomically. While a {@link MemberReplacement} is being installed, the file also records
 * that intent.
 *
 * @param log the {@link StorageName} of the Raft log
 * @param state the {@link StorageName} of the state store
 * @param transport the peer transport plugin
 */
public record MemberDescriptor(String log, String state, String transport) {
    /** The format version that this release writes, and the newest that it reads. */
    public static final int FORMAT = 2;

    /** The transport of a member whose data is in etcd's format. */
    public static final String ETCD_TRANSPORT = "rafthttp";

    private static final String FORMAT_KEY = "format";
    private static final String LOG_KEY = "storage-log";
    private static final String STATE_KEY = "storage-state";
    private static final String DECORATOR_FLAG = "storage-decorator";
    private static final String TRANSPORT_KEY = "transport";
    private static final int MAX_BYTES = 64 << 10;

    /** Returns the plugins that a configuration selects. */
    public static MemberDescriptor of(ServerConfig config) {
        return of(config.storage(), config.get(TRANSPORT));
    }

    /** Returns the selected storage plugins with the given transport. */
    public static MemberDescriptor of(ServerConfig.Storage storage, String transport) {
        return new MemberDescriptor(
                StorageName.of(storage, Part.LOG).toString(),
                StorageName.of(storage, Part.STATE).toString(),
                transport);
    }

    /**
     * Reads the descriptor, if there is one.
     *
     * @throws ConfigException if it is unreadable, corrupt or of a newer format
     */
    public static Optional<MemberDescriptor> read(MemberLayout layout) {
        Map<String, String> fields = readFields(layout);
        return fields.isEmpty()
                ? Optional.empty()
                : Optional.of(
                        new MemberDescriptor(
                                field(layout, fields, LOG_KEY),
                                field(layout, fields, STATE_KEY),
                                field(layout, fields, TRANSPORT_KEY)));
    }

    /**
     * Returns the plugins that existing data calls for, by flag name. A flag is absent if the data
     * does not determine it. Needs no lock and modifies nothing.
     *
     * @throws ConfigException if the descriptor is unreadable, corrupt or of a newer format
     */
    public static Map<String, String> recordedFlags(MemberLayout layout) {
        Map<String, String> flags = new LinkedHashMap<>();
        read(layout).ifPresent(descriptor -> flags.putAll(descriptor.flags()));
        if (MemberReplacement.isPending(layout)) return separateDecorator(flags);
        // The stores' own markers also cover a deleted descriptor, and stores that were moved by
        // hand.
        MemberLayout.pluginOf(layout.logDir()).ifPresent(name -> flags.put(LOG_KEY, name));
        MemberLayout.pluginOf(layout.stateDir()).ifPresent(name -> flags.put(STATE_KEY, name));
        if (layout.isEtcdFormat()) flags.put(TRANSPORT_KEY, ETCD_TRANSPORT);
        return separateDecorator(flags);
    }

    /**
     * Moves the decorator from the storage names to its own flag, which is empty for plain data.
     */
    private static Map<String, String> separateDecorator(Map<String, String> flags) {
        for (String key : List.of(LOG_KEY, STATE_KEY)) {
            String recorded = flags.get(key);
            if (recorded == null) continue;
            StorageName name = StorageName.parse(recorded);
            flags.put(key, name.backend());
            if (name.isDecorated()) flags.put(DECORATOR_FLAG, name.decorator());
            else flags.putIfAbsent(DECORATOR_FLAG, "");
        }
        return flags;
    }

    private Map<String, String> flags() {
        Map<String, String> flags = new LinkedHashMap<>();
        flags.put(LOG_KEY, log);
        flags.put(STATE_KEY, state);
        flags.put(TRANSPORT_KEY, transport);
        return flags;
    }

    /** Records the plugins of a member that has started, if they have changed. */
    public void update(MemberLayout layout) {
        if (read(layout).equals(Optional.of(this))) return;
        try {
            write(layout.memberDir());
        } catch (IOException e) {
            throw StorageException.of("cannot write " + layout.descriptorFile(), e);
        }
    }

    /** Replaces the descriptor atomically. Durable on return. */
    public void write(Path memberDir) throws IOException {
        write(memberDir, Map.of());
    }

    void write(Path memberDir, Map<String, String> extraFields) throws IOException {
        Map<String, String> fields = flags();
        fields.putAll(extraFields);
        StringBuilder text = new StringBuilder(FORMAT_KEY + "=" + FORMAT + "\n");
        fields.forEach((key, value) -> text.append(key).append('=').append(value).append('\n'));
        DurableFiles.write(
                memberDir.resolve(MemberLayout.DESCRIPTOR_FILE),
                text.toString().getBytes(StandardCharsets.UTF_8));
    }

    /** Returns all fields after checking the format version, or none if there is no descriptor. */
    static Map<String, String> readFields(MemberLayout layout) {
        Path file = layout.descriptorFile();
        Map<String, String> fields = new LinkedHashMap<>();
        if (!Files.exists(file)) return fields;
        try (var in = Files.newInputStream(file)) {
            new String(in.readNBytes(MAX_BYTES), StandardCharsets.UTF_8)
                    .lines()
                    .map(line -> line.split("=", 2))
                    .filter(pair -> pair.length == 2)
                    .forEach(pair -> fields.put(pair[0], pair[1]));
        } catch (IOException e) {
            throw new ConfigException("cannot read " + file + ": " + FileErrors.reason(e), e);
        }
        String format = field(layout, fields, FORMAT_KEY);
        if (!format.matches("[1-9][0-9]{0,8}")) throw corrupt(layout, FORMAT_KEY);
        if (Integer.parseInt(format) > FORMAT) {
            throw new ConfigException(
                    ("%s has data directory format %s, but this release supports formats up to %d;"
                                    + " use the release that wrote it, or a later one")
                            .formatted(layout.dataDir(), format, FORMAT));
        }
        for (String key : List.of(LOG_KEY, STATE_KEY, TRANSPORT_KEY)) field(layout, fields, key);
        return fields;
    }

    static String field(MemberLayout layout, Map<String, String> fields, String key) {
        String value = fields.getOrDefault(key, "");
        if (value.isEmpty()) throw corrupt(layout, key);
        return value;
    }

    static ConfigException corrupt(MemberLayout layout, String key) {
        return new CorruptDescriptorException(
                ("%s is corrupt: it has no valid \"%s\"; delete the file, and start the member"
                                + " with its --transport")
                        .formatted(layout.descriptorFile(), key));
    }

    /** Thrown if the descriptor is corrupt, as opposed to unreadable or of a newer format. */
    public static final class CorruptDescriptorException extends ConfigException {
        private static final long serialVersionUID = 1;

        private CorruptDescriptorException(String message) {
            super(message);
        }
    }
}
