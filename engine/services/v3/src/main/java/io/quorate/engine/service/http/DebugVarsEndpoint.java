package io.quorate.engine.service.http;

import com.sun.management.UnixOperatingSystemMXBean;

import io.helidon.http.Header;
import io.helidon.http.HeaderNames;
import io.helidon.http.HeaderValues;
import io.helidon.webserver.http.HttpRules;
import io.helidon.webserver.http.HttpService;
import io.helidon.webserver.http.ServerRequest;
import io.helidon.webserver.http.ServerResponse;
import io.quorate.api.common.JsonWriter;
import io.quorate.api.http.server.filter.PlainResponses;
import io.quorate.engine.node.Maintenance;

import java.lang.management.GarbageCollectorMXBean;
import java.lang.management.ManagementFactory;
import java.lang.management.MemoryUsage;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.Collectors;

/**
 * Serves {@code /debug/vars} for any HTTP method: the command line, memory statistics, the file
 * descriptor limit and the Raft status as JSON. The memory statistics use the field names of Go's
 * {@code MemStats}, limited to the fields that apply to a JVM.
 */
final class DebugVarsEndpoint implements HttpService {
    private static final Header CONTENT_TYPE =
            HeaderValues.createCached(HeaderNames.CONTENT_TYPE, "application/json; charset=utf-8");
    private static final long NANOS_PER_MILLI = 1_000_000;

    private final Maintenance maintenance;
    private final String commandLine;

    /**
     * Creates the endpoint.
     *
     * @param commandLine the arguments, with secrets redacted. JVM arguments may contain secrets
     *     and are never shown
     */
    DebugVarsEndpoint(Maintenance maintenance, List<String> commandLine) {
        this.maintenance = maintenance;
        this.commandLine =
                commandLine.stream().map(JsonWriter::quote).collect(Collectors.joining(","));
    }

    @Override
    public void routing(HttpRules rules) {
        rules.any("/debug/vars", this::handleVars);
    }

    private void handleVars(ServerRequest request, ServerResponse response) {
        List<String> vars = new ArrayList<>();
        vars.add("\"cmdline\": [" + commandLine + "]");
        if (ManagementFactory.getOperatingSystemMXBean() instanceof UnixOperatingSystemMXBean os) {
            vars.add("\"file_descriptor_limit\": " + os.getMaxFileDescriptorCount());
        }
        vars.add("\"memstats\": " + memoryStatsJson());
        vars.add("\"raft.status\": " + maintenance.raftStatusJson().join());
        response.header(CONTENT_TYPE);
        PlainResponses.send(request, response, "{\n" + String.join(",\n", vars) + "\n}\n");
    }

    private static String memoryStatsJson() {
        MemoryUsage heap = ManagementFactory.getMemoryMXBean().getHeapMemoryUsage();
        MemoryUsage nonHeap = ManagementFactory.getMemoryMXBean().getNonHeapMemoryUsage();
        long collections = 0;
        long pauseMillis = 0;
        for (GarbageCollectorMXBean gc : ManagementFactory.getGarbageCollectorMXBeans()) {
            collections += Math.max(0, gc.getCollectionCount());
            pauseMillis += Math.max(0, gc.getCollectionTime());
        }
        return ("{\"Alloc\":%d,\"Sys\":%d,\"HeapAlloc\":%d,\"HeapSys\":%d,\"HeapInuse\":%d,"
                        + "\"PauseTotalNs\":%d,\"NumGC\":%d,\"EnableGC\":true}")
                .formatted(
                        heap.getUsed(),
                        heap.getCommitted() + nonHeap.getCommitted(),
                        heap.getUsed(),
                        heap.getCommitted(),
                        heap.getUsed(),
                        pauseMillis * NANOS_PER_MILLI,
                        collections);
    }
}
