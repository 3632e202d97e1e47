package io.quorate.gateway;

import io.quorate.api.common.Product;
import io.quorate.api.tls.NetworkDefaults;
import io.quorate.cli.Command;
import io.quorate.cli.Program;
import io.quorate.cli.system.ProcessName;
import io.quorate.cli.system.SignalExit;
import io.quorate.cli.system.UncaughtFailures;
import io.quorate.cli.terminal.Terminal;

import java.util.List;
import java.util.Map;

/** Entry point of {@code bin/etcd gateway}. */
public final class Main {
    private Main() {}

    /** Runs the gateway until the process is terminated, or exits with an error code. */
    public static void main(String[] arguments) {
        ProcessName.set(Product.CURRENT.server());
        NetworkDefaults.apply();
        Terminal terminal = Terminal.ofProcess();
        UncaughtFailures.exitProcess(terminal, "out of memory; raise -Xmx in QUORATE_JAVA_OPTS");
        Runtime.getRuntime().addShutdownHook(new Thread(SignalExit::reraise, "shutdown"));
        int exitCode = program(terminal, System.getenv()).run(Program.rawArguments(arguments));
        Runtime.getRuntime().halt(exitCode);
    }

    static Program program(Terminal terminal, Map<String, String> environment) {
        Command gatewayCommand =
                Command.parent(
                        "gateway <subcommand>",
                        "gateway related command",
                        "",
                        StartCommand.command());
        return new Program(
                Command.parent(Product.CURRENT.server(), "etcd server", "", gatewayCommand),
                List.of(),
                "",
                terminal,
                environment);
    }
}
