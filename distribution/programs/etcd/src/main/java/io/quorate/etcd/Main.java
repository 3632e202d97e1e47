package io.quorate.etcd;

import io.quorate.api.common.Product;
import io.quorate.api.tls.NetworkDefaults;
import io.quorate.cli.system.ProcessName;
import io.quorate.engine.server.EtcdServer;
import io.quorate.etcd.logging.JulConfig;
import io.quorate.etcd.logging.Log;

import java.nio.file.Path;
import java.util.List;
import java.util.Optional;

/** The main class of {@code bin/etcd}. */
public final class Main {
    private Main() {}

    /** Runs the command and exits with the same status codes as etcd. */
    public static void main(String[] arguments) {
        ProcessName.set(Product.CURRENT.server());
        NetworkDefaults.apply();
        JulConfig.install();
        // Load classes while flags are parsed and storage opens, unless a subcommand is given.
        if (arguments.length == 0 || arguments[0].startsWith("-")) EtcdServer.preload();
        HeapSizer.limitGrowth();
        Launcher launcher =
                new Launcher(
                        System.getenv(),
                        Optional.ofNullable(System.getProperty("quorate.home")).map(Path::of),
                        Log.process(),
                        System.out,
                        System.err);
        System.exit(launcher.run(List.of(arguments)));
    }
}
