package io.quorate.cli.system;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;

/**
 * What the maker of an installation has decided for all of its programs. It stands in {@value
 * #FILE}, as lines {@code Label: text} and {@code --flag=value}. Immutable.
 *
 * @param labels lines that {@code etcd --version} prints after etcd's four
 * @param defaults values of the flags of {@code etcd} that the user does not set
 */
public record DistributionConfig(List<String> labels, List<Default> defaults) {
    /** The file, seen from the folder of the installation. */
    public static final String FILE = "lib/distribution.conf";

    /** An installation without that file. */
    public static final DistributionConfig EMPTY = new DistributionConfig(List.of(), List.of());

    /** The value of a flag, as on a command line. A flag for settings may have several. */
    public record Default(String flag, String value) {}

    /** Copies the lists. */
    public DistributionConfig {
        labels = List.copyOf(labels);
        defaults = List.copyOf(defaults);
    }

    /**
     * Reads the file of an installation.
     *
     * @throws IOException when it is there but cannot be read or understood; a program must not go
     *     on then, for it would use other storage than it was meant to
     */
    public static DistributionConfig load(Optional<Path> home) throws IOException {
        if (home.isEmpty() || Files.notExists(home.get().resolve(FILE))) return EMPTY;
        List<String> labels = new ArrayList<>();
        List<Default> defaults = new ArrayList<>();
        Path file = home.get().resolve(FILE);
        for (String line : lines(file)) {
            if (line.isBlank() || line.startsWith("#")) continue;
            int equals = line.indexOf('=');
            if (line.startsWith("--") && equals > 0) {
                defaults.add(new Default(line.substring(2, equals), line.substring(equals + 1)));
            } else if (line.matches("[A-Z]\\w*: .*")) {
                labels.add(line);
            } else {
                throw new IOException(file + " has the line \"" + line + "\"; write --flag=value");
            }
        }
        return new DistributionConfig(labels, defaults);
    }

    private static List<String> lines(Path file) throws IOException {
        try {
            return Files.readAllLines(file);
        } catch (IOException e) {
            throw new IOException("cannot read the defaults of this installation: " + e, e);
        }
    }

    /** Writes the file of an installation. */
    public void writeTo(Path home) throws IOException {
        List<String> lines = new ArrayList<>();
        lines.add("# Made by quorate-pack. Flags, variables and --config-file go before these.");
        lines.addAll(labels);
        for (Default entry : defaults) lines.add("--" + entry.flag() + "=" + entry.value());
        Files.write(home.resolve(FILE), lines);
    }

    /** All defaults of a flag, in their order. */
    public List<String> values(String flag) {
        return defaults.stream()
                .filter(entry -> entry.flag().equals(flag))
                .map(Default::value)
                .toList();
    }

    /** The default of a flag that takes one value. */
    public Optional<String> value(String flag) {
        return values(flag).reversed().stream().findFirst();
    }
}
