package io.quorate.api.common;

import java.io.IOException;
import java.io.Reader;
import java.io.UncheckedIOException;
import java.io.Writer;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Locale;
import java.util.Properties;
import java.util.regex.MatchResult;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/**
 * What a distribution is called, and the names and ports that it takes on a host. Immutable.
 *
 * @param title the name for display
 * @param version the vendor's version; empty for Quorate itself
 * @param server the command that takes the place of {@code etcd}
 * @param client that of {@code etcdctl}
 * @param offlineTool that of {@code etcdutl}
 * @param unit the systemd unit, without its suffix
 * @param user the user and the group of the service
 * @param directory the name of its directories under {@code /etc}, {@code /var/lib} and elsewhere
 */
public record Product(
        String title,
        String version,
        String server,
        String client,
        String offlineTool,
        String unit,
        String user,
        String directory,
        int clientPort,
        int peerPort) {
    /** The path of a custom distribution's description, relative to its installation. */
    public static final String FILE = "lib/product.properties";

    /** Quorate itself, which has etcd's names. */
    public static final Product STANDARD =
            new Product(
                    "Quorate", "", "etcd", "etcdctl", "etcdutl", "etcd", "etcd", "etcd", 2379,
                    2380);

    /** The product of the installation that has started this JVM, or else the standard one. */
    public static final Product CURRENT = load(System.getProperty("quorate.home", ""));

    private static Product load(String home) {
        Path file = Path.of(home, FILE);
        return home.isEmpty() || Files.notExists(file) ? STANDARD : read(file);
    }

    /**
     * Reads a file that {@link #write} has written.
     *
     * @throws UncheckedIOException if that fails, because another product's files could be used
     */
    public static Product read(Path file) {
        var values = new Properties();
        try (Reader in = Files.newBufferedReader(file)) {
            values.load(in);
            return new Product(
                    require(values, "title"),
                    require(values, "version"),
                    require(values, "server"),
                    require(values, "client"),
                    require(values, "offline-tool"),
                    require(values, "unit"),
                    require(values, "user"),
                    require(values, "directory"),
                    Integer.parseInt(require(values, "client-port")),
                    Integer.parseInt(require(values, "peer-port")));
        } catch (IOException | IllegalArgumentException e) {
            throw new UncheckedIOException(
                    "cannot read " + file + "; install the product again", new IOException(e));
        }
    }

    private static String require(Properties values, String key) throws IOException {
        String value = values.getProperty(key);
        if (value == null) throw new IOException(key + " is missing");
        return value;
    }

    /** Writes this description. Unlike {@link Properties#store}, it adds no date. */
    public void write(Path file) throws IOException {
        try (Writer out = Files.newBufferedWriter(file)) {
            out.write(
                    """
                    title=%s
                    version=%s
                    server=%s
                    client=%s
                    offline-tool=%s
                    unit=%s
                    user=%s
                    directory=%s
                    client-port=%d
                    peer-port=%d
                    """
                            .formatted(
                                    title.replace("\\", "\\\\"),
                                    version,
                                    server,
                                    client,
                                    offlineTool,
                                    unit,
                                    user,
                                    directory,
                                    clientPort,
                                    peerPort));
        }
    }

    /** Returns whether the names are not etcd's. The ports may differ in either case. */
    public boolean isRenamed() {
        return !server.equals(STANDARD.server);
    }

    /** Returns whether a default port is not etcd's. */
    public boolean hasOwnPorts() {
        return clientPort != STANDARD.clientPort || peerPort != STANDARD.peerPort;
    }

    /** Returns the server, the client and the offline tool. */
    public List<String> commands() {
        return List.of(server, client, offlineTool);
    }

    /** Returns the prefix of the server's environment variables, such as {@code ETCD}. */
    public String serverPrefix() {
        return prefixOf(server);
    }

    /** Returns the prefix of the client's environment variables, such as {@code ETCDCTL}. */
    public String clientPrefix() {
        return prefixOf(client);
    }

    /**
     * Returns the name of a variable of the client, such as {@code ETCDCTL_API} for {@code API}.
     */
    public String clientVariable(String suffix) {
        // Each start of the client calls this, and linking a concatenation is slow.
        return clientPrefix().concat("_").concat(suffix);
    }

    /**
     * Returns the name of a variable of the start scripts, such as {@code QUORATE_AOT} for {@code
     * AOT}.
     */
    public String launcherVariable(String suffix) {
        return (isRenamed() ? serverPrefix() : "QUORATE") + "_" + suffix;
    }

    private static String prefixOf(String command) {
        return command.toUpperCase(Locale.ROOT).replace('-', '_');
    }

    /** Returns the configuration directory of the service. */
    public Path configDirectory() {
        return Path.of("/etc", directory);
    }

    /** Returns the name of the file with the service's variables. */
    public String configFileName() {
        return server + ".conf";
    }

    /** Returns the data directory of the service. */
    public Path dataDirectory() {
        return Path.of("/var/lib", directory);
    }

    /** Returns the data directory of a member that has no {@code --data-dir}. */
    public String defaultDataDir(String memberName) {
        return memberName + "." + directory;
    }

    /**
     * Gives the commands and the variables in a message this product's names. The word etcd counts
     * as a command only before a subcommand or a flag. Elsewhere it means the other program.
     */
    public String rename(String message) {
        return isRenamed() ? replace(Patterns.COMMANDS, message) : message;
    }

    /**
     * Like {@link #rename}, and also replaces the paths, the units and the ports. It is only for
     * Quorate's own text, because in a user's text those would mean what they say.
     */
    public String renameAll(String text) {
        return isRenamed() || hasOwnPorts() ? rename(replace(Patterns.RESOURCES, text)) : text;
    }

    /**
     * Like {@link #renameAll}, for the help of the tools, in which etcd mostly means the product.
     */
    public String renameHelp(String help) {
        if (!isRenamed()) return renameAll(help);
        String noun = "(?=(?:cluster|node|members?|directory|data dir|wal dir|user|role)\\b)";
        return renameAll(help)
                .replaceAll("\\ban etcd " + noun, "a ")
                .replaceAll("(?<= )etcd " + noun, "")
                .replaceAll(
                        "(?<=line client for |line tool for |history in |storage of the )etcd3?",
                        Matcher.quoteReplacement(title));
    }

    private String replace(Pattern pattern, String text) {
        return pattern.matcher(text).replaceAll(match -> Matcher.quoteReplacement(nameFor(match)));
    }

    private String nameFor(MatchResult match) {
        return switch (match.group()) {
            case "etcd" -> server;
            case "etcdctl" -> client;
            case "etcdutl" -> offlineTool;
            case "ETCD_" -> serverPrefix() + "_";
            case "ETCDCTL_" -> clientPrefix() + "_";
            case "QUORATE_" -> serverPrefix() + "_";
            case "/etcd" -> "/" + directory;
            case ".etcd" -> "." + directory;
            case "etcd.conf" -> configFileName();
            case "etcd.service" -> unit + ".service";
            case "etcd-aot.service" -> unit + "-aot.service";
            case "2379" -> Integer.toString(clientPort);
            case "2380" -> Integer.toString(peerPort);
            default -> throw new AssertionError("no name for " + match.group());
        };
    }

    /** The standard product never compiles these. */
    private static final class Patterns {
        /** Commands that the client runs for the user get their variables under etcd's names. */
        static final Pattern COMMANDS =
                Pattern.compile(
                        "(?:(?<![\\w./-])|(?<=bin/))etcd(?:ctl|utl)(?![\\w/-]|\\.\\w)"
                                + "|(?<=bin/)etcd(?![\\w*-])"
                                + "|(?<![\\w./-])etcd(?= (?:(?:check|discovery start|gateway|grpc-proxy|init|join|leave|plugins)\\b|-\\S|\\[))"
                                + "|\\bETCD(?:CTL_|_(?!WATCH_|LOCK_))"
                                + "|\\bQUORATE_(?=(?:JAVA_OPTS|AOT)\\b)");

        static final Pattern RESOURCES =
                Pattern.compile(
                        "(?<=/etc|/etc/default|/var/lib|/var/log|/var/cache)/etcd(?![\\w-])"
                                + "|(?<=~/|NAME|\\}|default)\\.etcd\\b"
                                + "|(?<![\\w-])etcd(?:\\.conf|(?:-aot)?\\.service)\\b"
                                + "|(?<![\\w.,])23(?:79|80)(?!\\w|[.,]\\d)");
    }
}
