package io.quorate.e2e.clients;

import io.quorate.e2e.framework.Binaries;
import io.quorate.e2e.framework.Processes;

import java.io.IOException;
import java.lang.ProcessBuilder.Redirect;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;

/**
 * The third-party clients of {@link ClientEventsIT}. Each keeps a copy of one key, as an
 * application does with its configuration:
 *
 * <ol>
 *   <li>It logs in as {@code app}, reads {@code app/source}, and watches that key from the next
 *       revision.
 *   <li>It writes each value that it sees to {@code app/echo/NAME}, followed by the number of its
 *       reads. The write is conditional on the revision of that value.
 *   <li>It reads again only when the server reports that the watch cannot continue. A client that
 *       silently misses a change therefore stops echoing.
 * </ol>
 *
 * <p>The gRPC clients also watch {@code other/source}. The v2 client logs in as {@code root}, and
 * echoes {@code /source} to {@code /echo}.
 */
final class EchoClients implements AutoCloseable {
    /** The clients of the v3 API, in the order of their keys. */
    static final List<String> V3_NAMES = List.of("go", "jetcd", "lua", "node");

    private static final Path SOURCES = Path.of("src", "test").toAbsolutePath();

    private final List<Process> processes = new ArrayList<>();
    private final JetcdEchoClient jetcd;

    EchoClients(List<String> endpoints) throws IOException {
        start(endpoints, "node", NodeScripts.install("echo.js"));
        start(endpoints, Binaries.echoClient());
        start(endpoints, "luajit", SOURCES.resolve("lua/echo.lua"));
        start(endpoints, SOURCES.resolve("sh/echo-v2.sh"), Binaries.etcdctl34());
        jetcd = new JetcdEchoClient(endpoints);
    }

    private void start(List<String> endpoints, Object... program) throws IOException {
        List<String> command = new ArrayList<>();
        for (Object argument : program) command.add(argument.toString());
        command.addAll(endpoints);
        processes.add(
                new ProcessBuilder(command)
                        .redirectOutput(Redirect.DISCARD)
                        .redirectError(Redirect.INHERIT)
                        .start());
    }

    @Override
    public void close() {
        processes.forEach(Processes::kill);
        jetcd.close();
    }
}
