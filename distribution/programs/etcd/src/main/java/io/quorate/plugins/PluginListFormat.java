package io.quorate.plugins;

import io.quorate.api.common.JsonWriter;
import io.quorate.engine.server.plugin.DeclaredSettings;
import io.quorate.engine.server.plugin.PluginRegistry;
import io.quorate.engine.server.plugin.PluginRegistry.PluginInfo;
import io.quorate.engine.settings.Setting;
import io.quorate.spi.plugin.Settings.Definition;

import java.util.ArrayList;
import java.util.List;
import java.util.Optional;

/** Formats the output of {@code etcd plugins}. */
final class PluginListFormat {
    private static final String COLUMN_GAP = "    ";

    private PluginListFormat() {}

    /** Returns a JSON array of objects, on one line. */
    static String formatJson(List<PluginInfo> plugins) {
        JsonWriter json = JsonWriter.plain().beginArray();
        for (PluginInfo plugin : plugins) {
            json.beginObject();
            json.name("name").value(plugin.name());
            json.name("kind").value(plugin.kind());
            json.name("version").value(plugin.version());
            json.name("loader").value(plugin.loader());
            json.name("description").value(plugin.description());
            json.name("location").value(plugin.location());
            if (!plugin.opens().isEmpty()) {
                json.name("opens").beginArray();
                plugin.opens().forEach(json::value);
                json.endArray();
            }
            json.endObject();
        }
        return json.endArray() + "\n";
    }

    /** Returns one line per plugin, in aligned columns. */
    static String formatColumns(List<PluginInfo> plugins) {
        return align(plugins.stream().map(PluginListFormat::row).toList());
    }

    /**
     * Returns one line per setting: its flag, its key, its default and its valid values.
     *
     * @param name the only plugin to list; empty for all
     */
    static String formatSettings(PluginRegistry plugins, String name) {
        List<List<String>> rows = new ArrayList<>();
        rows.add(List.of("FLAG", "SETTING", "DEFAULT", "VALUES"));
        for (Setting<?> flag : plugins.settingsFlags()) {
            for (DeclaredSettings declared :
                    name.isEmpty()
                            ? plugins.declaredSettings(flag)
                            : plugins.declaredSettings(flag, name)) {
                Optional<List<Definition>> definitions = declared.definitions();
                String prefix = declared.keyPrefix();
                if (definitions.isEmpty()) {
                    rows.add(List.of(flag.toString(), prefix + "*", "", "not declared"));
                }
                for (Definition each : definitions.orElse(List.of())) {
                    rows.add(
                            List.of(
                                    flag.toString(),
                                    prefix + each.key(),
                                    each.defaultValue(),
                                    each.range()));
                }
            }
        }
        return align(rows);
    }

    private static String align(List<List<String>> rows) {
        StringBuilder text = new StringBuilder();
        for (List<String> row : rows) {
            for (int column = 0; column < row.size() - 1; column++) {
                String cell = row.get(column);
                text.append(cell).append(" ".repeat(columnWidth(rows, column) - cell.length()));
                text.append(COLUMN_GAP);
            }
            text.append(row.getLast()).append('\n');
        }
        return text.toString();
    }

    private static List<String> row(PluginInfo plugin) {
        String opens = String.join(", ", plugin.opens());
        return List.of(
                plugin.name(),
                plugin.kind(),
                plugin.version(),
                plugin.loader(),
                plugin.description() + (opens.isEmpty() ? "" : " (opens " + opens + ")"),
                plugin.location());
    }

    private static int columnWidth(List<List<String>> rows, int column) {
        return rows.stream().mapToInt(row -> row.get(column).length()).max().orElse(0);
    }
}
