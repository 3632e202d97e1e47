package io.quorate.etcd;

import io.quorate.api.common.ConfigException;
import io.quorate.api.common.Product;
import io.quorate.api.common.Redaction;
import io.quorate.cli.flag.UsageException;
import io.quorate.cli.system.DistributionConfig;
import io.quorate.engine.server.ConfigurationCheck;
import io.quorate.engine.server.plugin.PluginRegistry;
import io.quorate.engine.server.plugin.PluginSettingsCheck;
import io.quorate.engine.settings.Configuration;
import io.quorate.engine.settings.SettingCatalog;
import io.quorate.etcd.logging.Log;
import io.quorate.server.config.CommandLine;
import io.quorate.server.config.ConfigLoader;
import io.quorate.server.config.ConfigLog;
import io.quorate.server.config.DistributionDefaults;
import io.quorate.server.config.EnvironmentVariables.ShadowedVariableException;
import io.quorate.setup.ServiceEnvironment;
import io.quorate.spi.storage.StorageException;

import java.io.IOException;
import java.io.PrintStream;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.atomic.AtomicBoolean;

/**
 * The command {@code etcd check}, which checks a configuration without starting a member.
 *
 * @param home the installation directory
 */
record CheckCommand(
        Map<String, String> environment,
        Optional<Path> home,
        Log log,
        PrintStream out,
        PrintStream err) {
    private static final String USAGE =
"""
Usage:

  etcd check [flags]
    Check the flags, variables or configuration file with which a member would be started. Changes nothing, and works while the member is running.

  etcd check --service
    Check the configuration of the systemd unit, as its user. Needs root.

  etcd check --defaults
    Check the plugin settings among the defaults of a custom distribution.

The exit code is 0 if the check passes, 1 if it fails, and 2 for an invalid command line.
""";

    /** Runs the command with the arguments that follow its name, and returns the exit code. */
    int run(List<String> arguments) {
        log.configure(
                new Log.Settings(Log.Level.WARN, Log.Format.CONSOLE), List.of(), Optional.empty());
        try {
            if (arguments.equals(List.of("--service"))) return checkService();
            if (arguments.equals(List.of("--defaults"))) return pass(checkDefaults());
            CommandLine.Arguments parsed = CommandLine.parse(arguments);
            if (parsed.helpRequested()) {
                out.print(Product.CURRENT.renameAll(USAGE));
                return 0;
            }
            var warnings = new WarningLog(log, new AtomicBoolean());
            var loader = new ConfigLoader(environment, home, warnings, false);
            var notes = new ArrayList<>(ConfigurationCheck.run(loader.load(arguments, parsed)));
            if (warnings.hasWarned.get()) {
                notes.add("Read the warnings above. The member ignores a misspelled setting.");
            }
            return pass(notes);
        } catch (UsageException e) {
            printError(e.getMessage() + "\n" + USAGE);
            return 2;
        } catch (ShadowedVariableException e) {
            printError(e.variableName + ": " + e.getMessage());
        } catch (ConfigException | StorageException | IOException e) {
            printError(String.valueOf(e.getMessage()));
        }
        return 1;
    }

    private int checkService() throws IOException {
        Path server =
                home.orElseThrow(() -> new ConfigException("run this command with bin/etcd"))
                        .resolve("bin")
                        .resolve(Product.CURRENT.server());
        ProcessBuilder check = ServiceEnvironment.command(List.of(server.toString(), "check"));
        return check.inheritIO().start().onExit().join().exitValue();
    }

    private List<String> checkDefaults() {
        DistributionConfig distribution = DistributionDefaults.read(home);
        Configuration values = Configuration.DEFAULT;
        for (DistributionConfig.Default entry : distribution.defaults()) {
            values = values.with(SettingCatalog.get(entry.flag()), entry.value());
        }
        var plugins = PluginRegistry.load(home.map(path -> path.resolve("plugins")));
        return PluginSettingsCheck.runOnDefaults(values, plugins);
    }

    private int pass(List<String> notes) {
        out.println("The configuration is valid.");
        notes.forEach(out::println);
        return 0;
    }

    private void printError(String message) {
        err.println("Error: " + Product.CURRENT.rename(Redaction.maskUrlCredentials(message)));
    }

    /** Prints the warnings, and checks the logging flags without opening the member's log files. */
    private record WarningLog(Log log, AtomicBoolean hasWarned) implements ConfigLog {
        @Override
        public void configure(Configuration values) {
            Log.filesOf(values).forEach(ConfigurationCheck::requireWritable);
        }

        @Override
        public void info(String message, Object... fields) {}

        @Override
        public void warn(String message, Object... fields) {
            hasWarned.set(true);
            log.warn(message, fields);
        }
    }
}
