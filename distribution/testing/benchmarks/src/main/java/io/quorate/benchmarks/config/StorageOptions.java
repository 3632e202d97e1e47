package io.quorate.benchmarks.config;

import java.nio.file.Path;
import java.util.Iterator;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;

/**
 * Options of the storage benchmarks.
 *
 * @param backend the storage plugin, for the {@code state} and {@code log} commands
 * @param server the server, for the {@code member} command
 * @param settings the plugin's settings
 * @param batchSize the number of records per commit
 * @param clients the number of requests in flight
 * @param includeDeletes whether {@code member} also deletes, compacts and defragments
 * @param directory the parent of the data directories
 */
public record StorageOptions(
        String backend,
        Optional<BenchmarkOptions.Server> server,
        Map<String, String> settings,
        int keys,
        int valueBytes,
        int batchSize,
        int clients,
        int rounds,
        boolean includeDeletes,
        Path directory,
        Optional<Path> jsonFile) {
    public static StorageOptions parse(List<String> args) {
        String backend = "file";
        Optional<BenchmarkOptions.Server> server = Optional.empty();
        Map<String, String> settings = new TreeMap<>();
        int keys = 1_000_000;
        int valueBytes = 300;
        int batchSize = 1_000;
        int clients = 256;
        int rounds = 25;
        boolean includeDeletes = true;
        Path directory = Path.of(System.getProperty("java.io.tmpdir"));
        Optional<Path> jsonFile = Optional.empty();
        Iterator<String> iterator = args.iterator();
        while (iterator.hasNext()) {
            String option = iterator.next();
            if (!iterator.hasNext()) {
                throw new IllegalArgumentException(option + " requires a value");
            }
            String value = iterator.next();
            switch (option) {
                case "--backend" -> backend = value;
                case "--server" -> server = Optional.of(BenchmarkOptions.parseServer(value));
                case "--setting" ->
                        settings.put(
                                settingName(value),
                                value.substring(settingName(value).length() + 1));
                case "--keys" -> keys = BenchmarkOptions.parsePositive(option, value);
                case "--value-bytes" -> valueBytes = BenchmarkOptions.parsePositive(option, value);
                case "--batch" -> batchSize = BenchmarkOptions.parsePositive(option, value);
                case "--clients" -> clients = BenchmarkOptions.parsePositive(option, value);
                case "--rounds" -> rounds = BenchmarkOptions.parsePositive(option, value);
                case "--deletes" -> includeDeletes = !value.equals("no");
                case "--dir" -> directory = Path.of(value);
                case "--json" -> jsonFile = Optional.of(Path.of(value));
                default -> throw new IllegalArgumentException("unknown option " + option);
            }
        }
        return new StorageOptions(
                backend,
                server,
                Map.copyOf(settings),
                keys,
                valueBytes,
                batchSize,
                clients,
                rounds,
                includeDeletes,
                directory,
                jsonFile);
    }

    private static String settingName(String setting) {
        int separatorIndex = setting.indexOf('=');
        if (separatorIndex < 1) {
            throw new IllegalArgumentException("--setting must have the form KEY=VALUE");
        }
        return setting.substring(0, separatorIndex);
    }
}
