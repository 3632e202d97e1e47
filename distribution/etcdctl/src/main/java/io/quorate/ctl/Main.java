package io.quorate.ctl;

import io.quorate.api.text.Bytes;
import io.quorate.api.tls.NetworkDefaults;
import io.quorate.cli.Program;
import io.quorate.cli.Terminal;
import io.quorate.ctl.v2.EtcdctlV2;

import java.util.HashMap;
import java.util.List;
import java.util.Map;

/** {@code bin/etcdctl}. */
public final class Main {
    /** With the value 2 the tool speaks the v2 API. */
    private static final String API = "ETCDCTL_API";

    private Main() {}

    /** Runs one command and ends the process with its exit code. */
    public static void main(String[] args) {
        NetworkDefaults.apply();
        Terminal terminal = Terminal.ofProcess();
        Map<String, String> environment = environment();
        List<String> words = Program.words(args);
        int code =
                "2".equals(environment.get(API))
                        ? EtcdctlV2.run(terminal, environment, words)
                        : Etcdctl.program(terminal, environment).run(words);
        ClientThreads.awaitEnd();
        Runtime.getRuntime().halt(code);
    }

    /** The process's variables as byte strings. */
    static Map<String, String> environment() {
        Map<String, String> environment = new HashMap<>();
        for (Map.Entry<String, String> variable : System.getenv().entrySet()) {
            environment.put(variable.getKey(), Bytes.ofText(variable.getValue()));
        }
        return environment;
    }
}
