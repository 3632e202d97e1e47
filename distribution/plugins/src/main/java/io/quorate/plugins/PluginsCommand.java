package io.quorate.plugins;

import io.quorate.api.listener.ConfigException;
import io.quorate.api.text.Bytes;
import io.quorate.api.text.Redaction;
import io.quorate.api.tls.ClientContext;
import io.quorate.cli.Action;
import io.quorate.cli.Command;
import io.quorate.cli.Exit;
import io.quorate.cli.Flag;
import io.quorate.cli.FlagType;
import io.quorate.cli.Invocation;
import io.quorate.cli.Manners;
import io.quorate.cli.Program;
import io.quorate.cli.Terminal;
import io.quorate.engine.server.PluginRegistry;
import io.quorate.engine.server.PluginRegistry.Listed;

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
            Flag.text("plugins-dir", "directory of the plugins (default plugins beside lib)");
    private static final Flag FORMAT =
            Flag.of("write-out", FlagType.STRING, "simple", "set the output format (simple, json)")
                    .withLetter("w")
                    .withChoices("simple", "json");
    private static final Flag NAME =
            Flag.text("name", "name of the plugin's folder (default the plugin's own name)");
    private static final Flag CHECKSUM =
            Flag.text(
                    "sha256",
                    "SHA-256 of the file in hexadecimal; for an artifact, of each jar, comma-separated");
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
                                told(this::install),
                                NAME,
                                CHECKSUM,
                                REPOSITORIES)
                        .withDescription(
                                "Installs a plugin with all that it needs, or nothing.\n\n"
                                        + "A file is a jar, a zip of jars, or a folder of jars. A URL needs its checksum:\n"
                                        + "by --sha256 or, over HTTPS only, in a file beside it whose name ends in .sha256.");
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
                                        told(this::remove)),
                                Command.leaf(
                                        "verify [name]",
                                        "Compares installed plugins with their checksums",
                                        told(this::verify))),
                        List.of(),
                        Optional.of(told(this::list)));
        Program etcd =
                new Program(
                        Command.parent("etcd", "The etcd server", "", plugins),
                        List.of(),
                        "",
                        new Manners(true, false, true),
                        terminal,
                        Map.of());
        return etcd.run(arguments.stream().map(Bytes::ofText).toList());
    }

    /** An action that may fail with words for the user. */
    private interface Task {
        void run(Invocation call) throws IOException;
    }

    private static Action told(Task task) {
        return call -> {
            try {
                task.run(call);
            } catch (ConfigException | IOException e) {
                throw new Exit(
                        Exit.ERROR,
                        Bytes.ofText(Redaction.urlCredentials(String.valueOf(e.getMessage()))));
            }
        };
    }

    /** Makes downloads, also those of Maven's resolver, trust the roots of the operating system. */
    private static void trustSystemRoots() throws IOException {
        // Only the JDK's own default context presents the client certificate of this property.
        if (System.getProperty("javax.net.ssl.keyStore") != null) return;
        try {
            SSLContext.setDefault(
                    ClientContext.of(Optional.empty(), Optional.empty(), Optional.empty(), false));
        } catch (GeneralSecurityException e) {
            throw new IOException("cannot set up TLS: " + e.getMessage(), e);
        }
    }

    private Path directory(Invocation call) {
        String given = call.flags().text("plugins-dir");
        if (!given.isEmpty()) return Path.of(Bytes.toText(given));
        return home.orElseThrow(() -> new ConfigException("give --plugins-dir")).resolve("plugins");
    }

    private void list(Invocation call) {
        if (!call.arguments().isEmpty()) {
            throw new ConfigException(
                    "plugins has no command \""
                            + Bytes.toText(call.arguments().getFirst())
                            + "\"; it has install, remove and verify");
        }
        List<Listed> found = PluginRegistry.load(folder(call)).listed();
        String text =
                switch (call.flags().text("write-out")) {
                    case "simple" -> PluginList.columns(found);
                    case "json" -> PluginList.json(found);
                    default -> throw new ConfigException("--write-out must be simple or json");
                };
        terminal.print(Bytes.ofText(text));
    }

    /** The default one may be missing; one that was named is meant to hold some. */
    private Optional<Path> folder(Invocation call) {
        boolean given = !call.flags().text("plugins-dir").isEmpty();
        if (!given && home.isEmpty()) return Optional.empty();
        Path folder = directory(call);
        if (!given || Files.isDirectory(folder)) return Optional.of(folder);
        throw new ConfigException("--plugins-dir=" + folder + " is not a directory");
    }

    private void install(Invocation call) throws IOException {
        String source = only(call);
        trustSystemRoots();
        Source from =
                new Source(
                        source,
                        Bytes.toText(call.flags().text("sha256")),
                        call.flags().list("repository").stream().map(Bytes::toText).toList(),
                        home);
        PluginFolders folders = new PluginFolders(directory(call));
        PluginFolders.Installed done =
                folders.install(from, Bytes.toText(call.flags().text("name")));
        StringBuilder text = new StringBuilder();
        for (Listed plugin : done.plugins()) {
            text.append(
                    "installed %s %s (%s) in %s%n"
                            .formatted(
                                    plugin.name(), plugin.version(), plugin.kind(), done.folder()));
        }
        text.append(done.signers().isEmpty() ? "not signed\n" : "");
        for (String signer : done.signers()) text.append("signed by ").append(signer).append('\n');
        terminal.print(Bytes.ofText(text.toString()));
    }

    private void remove(Invocation call) throws IOException {
        String name = only(call);
        new PluginFolders(directory(call)).remove(name);
        terminal.print(Bytes.ofText("removed " + name + "\n"));
    }

    private void verify(Invocation call) throws IOException {
        PluginFolders folders = new PluginFolders(directory(call));
        List<String> names = call.arguments().isEmpty() ? folders.names() : List.of(only(call));
        for (String name : names) {
            folders.verify(name);
            terminal.print(Bytes.ofText(name + ": as installed\n"));
        }
    }

    private static String only(Invocation call) {
        if (call.arguments().size() != 1) {
            throw new ConfigException(
                    call.command().name() + " takes one argument: " + call.command().use());
        }
        return Bytes.toText(call.arguments().getFirst());
    }
}
