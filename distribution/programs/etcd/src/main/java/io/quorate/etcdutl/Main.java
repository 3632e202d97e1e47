package io.quorate.etcdutl;

import io.quorate.api.common.Product;
import io.quorate.api.tls.NetworkDefaults;
import io.quorate.cli.Program;
import io.quorate.cli.system.DistributionConfig;
import io.quorate.cli.system.ProcessName;
import io.quorate.cli.terminal.ExitException;
import io.quorate.cli.terminal.Terminal;
import io.quorate.etcd.logging.JulConfig;

import java.io.IOException;
import java.nio.file.Path;
import java.util.Optional;

/** Entry point of {@code bin/etcdutl}. */
public final class Main {
    private Main() {}

    /**
     * Runs one command line and exits with its exit code.
     *
     * @param arguments the arguments after the program name
     */
    public static void main(String[] arguments) {
        ProcessName.set(Product.CURRENT.offlineTool());
        NetworkDefaults.apply();
        JulConfig.install();
        Optional<Path> home = Optional.ofNullable(System.getProperty("quorate.home")).map(Path::of);
        try {
            Installation installation = new Installation(home, DistributionConfig.load(home));
            Etcdutl etcdutl = new Etcdutl(Terminal.ofProcess(), System.getenv(), installation);
            System.exit(etcdutl.run(Program.rawArguments(arguments)));
        } catch (IOException e) {
            System.err.println("Error: " + e.getMessage());
            System.exit(ExitException.ERROR);
        }
    }
}
