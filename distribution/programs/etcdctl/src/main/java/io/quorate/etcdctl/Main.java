package io.quorate.etcdctl;

import io.quorate.api.common.Latin1Strings;
import io.quorate.api.common.Product;
import io.quorate.api.proto.RangeRequest;
import io.quorate.api.tls.NetworkDefaults;
import io.quorate.cli.Program;
import io.quorate.cli.system.ProcessName;
import io.quorate.cli.system.UncaughtFailures;
import io.quorate.cli.terminal.Terminal;
import io.quorate.etcdctl.connection.RpcException;
import io.quorate.etcdctl.v2.EtcdctlV2;

import java.util.HashMap;
import java.util.List;
import java.util.Map;

/** Entry point of {@code bin/etcdctl}. */
public final class Main {
    /** Selects the API version. If it is not set, the command line does. */
    private static final String API_VERSION_VARIABLE = Product.CURRENT.clientVariable("API");

    private Main() {}

    /** Runs one command and exits with its exit code. */
    public static void main(String[] args) {
        // Protobuf initializes logging and locale data, for which another core is usually free.
        Thread.ofPlatform().daemon().start(Main::initializeProtobuf);
        int code = run(setUpProcess(), environment(), Program.rawArguments(args));
        Runtime.getRuntime().halt(code);
    }

    private static void initializeProtobuf() {
        var _ = RangeRequest.getDefaultInstance();
    }

    /** Applies the process-wide settings, and returns the terminal of the process. */
    static Terminal setUpProcess() {
        ProcessName.set(Product.CURRENT.client());
        NetworkDefaults.apply();
        Terminal terminal = Terminal.ofProcess();
        UncaughtFailures.exitProcess(terminal, RpcException.outOfMemoryMessage());
        return terminal;
    }

    /**
     * Runs one command in the current JVM and returns its exit code. Commands that handle signals
     * or start child processes need a process of their own.
     *
     * @param environment the environment variables, with values as byte strings
     * @param arguments the command line after the program name, as byte strings
     */
    public static int run(
            Terminal terminal, Map<String, String> environment, List<String> arguments) {
        String version = environment.getOrDefault(API_VERSION_VARIABLE, "");
        return version.equals("2") || version.isEmpty() && EtcdctlV2.isV2Only(arguments)
                ? EtcdctlV2.run(terminal, environment, arguments)
                : Etcdctl.program(terminal, environment).run(arguments);
    }

    /** Returns the environment variables, with their values as byte strings. */
    static Map<String, String> environment() {
        Map<String, String> environment = new HashMap<>();
        for (Map.Entry<String, String> variable : System.getenv().entrySet()) {
            environment.put(variable.getKey(), Latin1Strings.encodeUtf8(variable.getValue()));
        }
        return environment;
    }
}
