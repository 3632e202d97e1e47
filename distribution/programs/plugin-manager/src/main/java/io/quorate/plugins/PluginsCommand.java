package io.quorate.plugins;

import io.quorate.api.common.ByteStrings;
import io.quorate.api.common.Redaction;
import io.quorate.api.http.server.ConfigException;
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

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.GeneralSecurityException;
import java.util.List;
import java.util.Map;
import java.util.Optional;

import javax.net.ssl.SSLContext;

/** {@code etcd plugins}. */
public final class PluginsCommand {
    private static final Flag DIRECTORY =
            Flag.string("plugins-dir", "directory of the plugins (default plugins beside lib)");
    private static final Flag FORMAT =
            Flag.of("write-out", FlagType.STRING, "simple", "set the output format (simple, json)")
                    .withShorthand("w")
                    .withChoices("simple", "json");
    private static final Flag NAME =
            Flag.string("name", "name of the plugin's folder (default the plugin's own name)");
    private static final Flag CHECKSUM =
            Flag.string(
                    "sha256",
                    "SHA-256 of the file in hexadecimal; for an artifact, of each jar,"
                            + " comma-separated");
    private static final Flag REPOSITORIES =
            Flag.of("repository", FlagType.STRINGS, "", "Maven repositories to ask first");

    private final Optional<Path> home;
    private final Terminal terminal;

    /**
     * @param home folder of the installation, whose {@code plugins} is the default
     */
    public PluginsCommand(Optional<Path> home, Terminal terminal) {
        this.home = home;
        this.terminal = terminal;
    }

    /**
     * Runs one command.
     *
     * @param arguments from {@code plugins} on
     * @return the exit code
     */
    public int run(List<String> arguments) {
        Command install =
                Command.leaf(
                                "install <file | URL | group:artifact:version>",
                                "Installs a plugin with all that it needs, or nothing",
                                reportingErrors(this::install),
                                NAME,
                                CHECKSUM,
                                REPOSITORIES)
                        .withDescription(
                                "Installs a plugin with all that it needs, or nothing.\n\n"
                                        + "A file is a jar, a zip of jars, or a folder of jars. A URL"
                                        + " needs its checksum:\n"
                                        + "by --sha256 or, over HTTPS only, in a file beside it whose"
                                        + " name ends in .sha256.");
        Command plugins =
                new Command(
                        "plugins [command]",
                        "Lists plugins, installs and removes them",
                        "Lists the plugins of this installation; the commands change them.",
                        "",
                        "",
                        List.of(FORMAT),
                        List.of(DIRECTORY),
                        List.of(
                                install,
                                Command.leaf(
                                        "remove <name>",
                                        "Removes a plugin that was installed",
                                        reportingErrors(this::remove)),
                                Command.leaf(
                                        "verify [name]",
                                        "Compares installed plugins with their checksums",
                                        reportingErrors(this::verify))),
                        List.of(),
                        Optional.of(reportingErrors(this::list)));
        Program etcd =
                new Program(
                        Command.parent("etcd", "The etcd server", "", plugins),
                        List.of(),
                        "",
                        new CliDialect(true, false, true),
                        terminal,
                        Map.of());
        return etcd.run(arguments.stream().map(ByteStrings::encodeUtf8).toList());
    }

    /** An action that may fail with words for the user. */
    private interface Task {
        void run(Invocation invocation) throws IOException;
    }

    private static Action reportingErrors(Task task) {
        return invocation -> {
            try {
                task.run(invocation);
            } catch (ConfigException | IOException e) {
                throw new ExitException(
                        ExitException.ERROR,
                        ByteStrings.encodeUtf8(
                                Redaction.maskUrlCredentials(String.valueOf(e.getMessage()))));
            }
        };
    }

    /** Makes downloads, also those of Maven's resolver, trust the roots of the operating system. */
    private static void trustSystemRoots() throws IOException {
        // Only the JDK's own default context presents the client certificate of this property.
        if (System.getProperty("javax.net.ssl.keyStore") != null) return;
        try {
            SSLContext.setDefault(
                    ClientSslContexts.create(
                            Optional.empty(), Optional.empty(), Optional.empty(), false));
        } catch (GeneralSecurityException e) {
            throw new IOException("cannot set up TLS: " + e.getMessage(), e);
        }
    }

    private Path directory(Invocation invocation) {
        String explicit = invocation.flags().getString("plugins-dir");
        if (!explicit.isEmpty()) return Path.of(ByteStrings.decodeUtf8(explicit));
        return home.orElseThrow(() -> new ConfigException("give --plugins-dir")).resolve("plugins");
    }

    private void list(Invocation invocation) {
        if (!invocation.arguments().isEmpty()) {
            throw new ConfigException(
                    "plugins has no command \""
                            + ByteStrings.decodeUtf8(invocation.arguments().getFirst())
                            + "\"; it has install, remove and verify");
        }
        List<PluginInfo> plugins = PluginRegistry.load(directoryToList(invocation)).list();
        String text =
                switch (invocation.flags().getString("write-out")) {
                    case "simple" -> PluginListFormat.columns(plugins);
                    case "json" -> PluginListFormat.json(plugins);
                    default -> throw new ConfigException("--write-out must be simple or json");
                };
        terminal.print(ByteStrings.encodeUtf8(text));
    }

    /** The default one may be missing; one that was named is meant to hold some. */
    private Optional<Path> directoryToList(Invocation invocation) {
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
                        ByteStrings.decodeUtf8(invocation.flags().getString("sha256")),
                        invocation.flags().getList("repository").stream()
                                .map(ByteStrings::decodeUtf8)
                                .toList(),
                        home);
        PluginDirectory pluginDirectory = new PluginDirectory(directory(invocation));
        PluginDirectory.Installed installed =
                pluginDirectory.install(
                        pluginSource, ByteStrings.decodeUtf8(invocation.flags().getString("name")));
        StringBuilder text = new StringBuilder();
        for (PluginInfo plugin : installed.plugins()) {
            text.append(
                    "installed %s %s (%s) in %s%n"
                            .formatted(
                                    plugin.name(),
                                    plugin.version(),
                                    plugin.kind(),
                                    installed.path()));
        }
        text.append(installed.signers().isEmpty() ? "not signed\n" : "");
        for (String signer : installed.signers()) {
            text.append("signed by ").append(signer).append('\n');
        }
        terminal.print(ByteStrings.encodeUtf8(text.toString()));
    }

    private void remove(Invocation invocation) throws IOException {
        String name = singleArgument(invocation);
        new PluginDirectory(directory(invocation)).remove(name);
        terminal.print(ByteStrings.encodeUtf8("removed " + name + "\n"));
    }

    private void verify(Invocation invocation) throws IOException {
        PluginDirectory pluginDirectory = new PluginDirectory(directory(invocation));
        List<String> names =
                invocation.arguments().isEmpty()
                        ? pluginDirectory.names()
                        : List.of(singleArgument(invocation));
        for (String name : names) {
            pluginDirectory.verify(name);
            terminal.print(ByteStrings.encodeUtf8(name + ": as installed\n"));
        }
    }

    private static String singleArgument(Invocation invocation) {
        if (invocation.arguments().size() != 1) {
            throw new ConfigException(
                    invocation.command().name()
                            + " takes one argument: "
                            + invocation.command().use());
        }
        return ByteStrings.decodeUtf8(invocation.arguments().getFirst());
    }
}
