package io.quorate.plugins;

import io.quorate.api.common.ConfigException;
import io.quorate.api.common.Latin1Strings;
import io.quorate.api.common.Product;
import io.quorate.api.common.Redaction;
import io.quorate.api.tls.ClientSslContexts;
import io.quorate.cli.Action;
import io.quorate.cli.CliDialect;
import io.quorate.cli.Command;
import io.quorate.cli.Invocation;
import io.quorate.cli.Program;
import io.quorate.cli.flag.Flag;
import io.quorate.cli.flag.FlagType;
import io.quorate.cli.terminal.ExitException;
import io.quorate.cli.terminal.Terminal;
import io.quorate.engine.server.plugin.PluginRegistry;
import io.quorate.engine.server.plugin.PluginRegistry.PluginInfo;
import io.quorate.privilege.RootGuard;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.GeneralSecurityException;
import java.util.List;
import java.util.Map;
import java.util.Optional;

import javax.net.ssl.SSLContext;

/**
 * The {@code etcd plugins} command and its subcommands {@code install}, {@code remove}, {@code
 * settings} and {@code verify}.
 */
public final class PluginsCommand {
    private static final Flag DIRECTORY_FLAG =
            Flag.string(
                    "plugins-dir",
                    "plugin directory (default: plugins in the installation directory)");
    private static final Flag FORMAT_FLAG =
            Flag.of("write-out", FlagType.STRING, "simple", "set the output format (simple, json)")
                    .withShorthand("w")
                    .withChoices("simple", "json");
    private static final Flag NAME_FLAG =
            Flag.string("name", "name of the plugin's subdirectory (default: the plugin name)");
    private static final Flag CHECKSUM_FLAG =
            Flag.string(
                    "sha256",
                    "expected SHA-256 of the file in hexadecimal; for a Maven artifact, one per"
                            + " jar, comma-separated");
    private static final Flag REPOSITORIES_FLAG =
            Flag.of("repository", FlagType.STRINGS, "", "Maven repositories to search first");

    private final Optional<Path> home;
    private final Terminal terminal;

    /**
     * Creates the command.
     *
     * @param home the installation directory, whose {@code plugins} subdirectory is the default
     *     plugin directory
     */
    public PluginsCommand(Optional<Path> home, Terminal terminal) {
        this.home = home;
        this.terminal = terminal;
    }

    /**
     * Runs the command.
     *
     * @param arguments the command line, starting with {@code plugins}
     * @return the exit code
     */
    public int run(List<String> arguments) {
        Command installCommand =
                Command.leaf(
                                "install <file | URL | group:artifact:version>",
                                "Installs a plugin and its dependencies atomically",
                                withErrorReporting(this::install),
                                NAME_FLAG,
                                CHECKSUM_FLAG,
                                REPOSITORIES_FLAG)
                        .withDescription(
                                "Installs a plugin and its dependencies atomically.\n\n"
                                        + "A file can be a jar, a zip of jars or a directory of jars. A"
                                        + " URL requires a checksum:\n"
                                        + "pass --sha256 or, over HTTPS only, publish it at the same"
                                        + " URL plus .sha256.");
        Command pluginsCommand =
                new Command(
                        new Command.Help(
                                "plugins [command]",
                                "Lists, installs and removes plugins",
                                "Lists the installed plugins. The subcommands install, remove and verify"
                                        + " them.",
                                "",
                                ""),
                        List.of(FORMAT_FLAG),
                        List.of(DIRECTORY_FLAG),
                        List.of(
                                installCommand,
                                Command.leaf(
                                        "remove <name>",
                                        "Removes an installed plugin",
                                        withErrorReporting(this::remove)),
                                Command.leaf(
                                        "settings [name]",
                                        "Lists the settings that the plugins declare",
                                        withErrorReporting(this::listSettings)),
                                Command.leaf(
                                        "verify [name]",
                                        "Verifies installed plugins against their checksums",
                                        withErrorReporting(this::verify))),
                        List.of(),
                        Optional.of(withErrorReporting(this::list)));
        Program program =
                new Program(
                        Command.parent(
                                Product.CURRENT.server(), "The etcd server", "", pluginsCommand),
                        List.of(),
                        "",
                        new CliDialect(true, false, true),
                        terminal,
                        Map.of());
        return program.run(arguments.stream().map(Latin1Strings::encodeUtf8).toList());
    }

    /** An action whose failure message is shown to the user. */
    private interface IoAction {
        void run(Invocation invocation) throws IOException;
    }

    private static Action withErrorReporting(IoAction task) {
        return invocation -> {
            try {
                task.run(invocation);
            } catch (ConfigException | IOException e) {
                throw new ExitException(
                        ExitException.ERROR,
                        Latin1Strings.encodeUtf8(
                                Redaction.maskUrlCredentials(String.valueOf(e.getMessage()))));
            }
        };
    }

    /**
     * Makes downloads, including those of Maven Resolver, trust the operating system's root
     * certificates.
     */
    private static void trustSystemRoots() throws IOException {
        // Only the JDK's default context presents the client certificate that this property
        // configures.
        if (System.getProperty("javax.net.ssl.keyStore") != null) return;
        try {
            SSLContext.setDefault(
                    ClientSslContexts.create(
                            Optional.empty(), Optional.empty(), Optional.empty(), false));
        } catch (GeneralSecurityException e) {
            throw new IOException("cannot set up TLS: " + e.getMessage(), e);
        }
    }

    private Path directory(Invocation invocation) throws IOException {
        String explicitDirectory = invocation.flags().getString("plugins-dir");
        Path directory =
                explicitDirectory.isEmpty()
                        ? home.orElseThrow(() -> new ConfigException("--plugins-dir is required"))
                                .resolve("plugins")
                        : Path.of(Latin1Strings.decodeUtf8(explicitDirectory));
        new RootGuard(Product.CURRENT.server(), home, invocation).checkPlugins(directory);
        return directory;
    }

    private void list(Invocation invocation) throws IOException {
        if (!invocation.arguments().isEmpty()) {
            throw new ConfigException(
                    "unknown plugins command \""
                            + Latin1Strings.decodeUtf8(invocation.arguments().getFirst())
                            + "\"; use install, remove, settings or verify");
        }
        List<PluginInfo> plugins = PluginRegistry.load(directoryToList(invocation)).list();
        String text =
                switch (invocation.flags().getString("write-out")) {
                    case "simple" -> PluginListFormat.formatColumns(plugins);
                    case "json" -> PluginListFormat.formatJson(plugins);
                    default -> throw new ConfigException("--write-out must be simple or json");
                };
        terminal.print(Latin1Strings.encodeUtf8(text));
    }

    private void listSettings(Invocation invocation) throws IOException {
        String name = invocation.arguments().isEmpty() ? "" : singleArgument(invocation);
        PluginRegistry plugins = PluginRegistry.load(directoryToList(invocation));
        if (!name.isEmpty()) plugins.requireInstalled(List.of(name));
        terminal.print(Latin1Strings.encodeUtf8(PluginListFormat.formatSettings(plugins, name)));
    }

    /**
     * Returns the plugin directory. The default directory may be absent, but an explicit one must
     * exist.
     */
    private Optional<Path> directoryToList(Invocation invocation) throws IOException {
        boolean isExplicit = !invocation.flags().getString("plugins-dir").isEmpty();
        if (!isExplicit && home.isEmpty()) return Optional.empty();
        Path directory = directory(invocation);
        if (!isExplicit || Files.isDirectory(directory)) return Optional.of(directory);
        throw new ConfigException("--plugins-dir=" + directory + " is not a directory");
    }

    private void install(Invocation invocation) throws IOException {
        String source = singleArgument(invocation);
        trustSystemRoots();
        PluginSource pluginSource =
                new PluginSource(
                        source,
                        Latin1Strings.decodeUtf8(invocation.flags().getString("sha256")),
                        invocation.flags().getList("repository").stream()
                                .map(Latin1Strings::decodeUtf8)
                                .toList(),
                        home);
        PluginDirectory pluginDirectory = new PluginDirectory(directory(invocation));
        PluginDirectory.InstallResult result =
                pluginDirectory.install(
                        pluginSource,
                        Latin1Strings.decodeUtf8(invocation.flags().getString("name")));
        StringBuilder text = new StringBuilder();
        for (PluginInfo plugin : result.plugins()) {
            text.append(
                    "installed %s %s (%s) in %s%n"
                            .formatted(
                                    plugin.name(), plugin.version(), plugin.kind(), result.path()));
        }
        if (!result.shadowedJars().isEmpty()) {
            text.append(
                    "uses the server's version of the shared APIs in %s%n"
                            .formatted(String.join(", ", result.shadowedJars())));
        }
        terminal.print(Latin1Strings.encodeUtf8(text.toString()));
    }

    private void remove(Invocation invocation) throws IOException {
        String name = singleArgument(invocation);
        new PluginDirectory(directory(invocation)).remove(name);
        terminal.print(Latin1Strings.encodeUtf8("removed " + name + "\n"));
    }

    private void verify(Invocation invocation) throws IOException {
        PluginDirectory pluginDirectory = new PluginDirectory(directory(invocation));
        List<String> names =
                invocation.arguments().isEmpty()
                        ? pluginDirectory.pluginNames()
                        : List.of(singleArgument(invocation));
        for (String name : names) {
            pluginDirectory.verify(name);
            terminal.print(Latin1Strings.encodeUtf8(name + ": OK\n"));
        }
    }

    private static String singleArgument(Invocation invocation) {
        if (invocation.arguments().size() != 1) {
            throw new ConfigException(
                    invocation.command().name()
                            + " takes one argument: "
                            + invocation.command().help().use());
        }
        return Latin1Strings.decodeUtf8(invocation.arguments().getFirst());
    }
}
