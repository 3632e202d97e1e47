import static io.quorate.engine.node.settings.ClusteringSettings.ADVERTISE_CLIENT_URLS;
import static io.quorate.engine.node.settings.MemberSettings.DATA_DIR;
import static io.quorate.engine.node.settings.MemberSettings.LISTEN_CLIENT_URLS;
import static io.quorate.engine.node.settings.MemberSettings.LISTEN_PEER_URLS;

import io.quorate.api.client.Client;
import io.quorate.api.client.Keys;
import io.quorate.api.client.connection.ClientConfig;
import io.quorate.api.client.internal.Clients;
import io.quorate.api.client.rpc.RpcClient;
import io.quorate.api.proto.RangeRequest;
import io.quorate.engine.server.EtcdServer;
import io.quorate.engine.server.config.ServerConfig;

import java.time.Duration;

/** Compares the CPU time of a warm serializable get in-process and over loopback. */
final class InProcessGet {
    private static final int WARM_UP_ROUNDS = 4;
    private static final int ROUNDS = 5;
    private static final long PHASE_NANOS = Duration.ofSeconds(3).toNanos();

    /** Takes an empty data directory. */
    public static void main(String[] args) {
        String url = "http://127.0.0.1:0";
        var config =
                ServerConfig.DEFAULT
                        .with(DATA_DIR, args[0])
                        .with(LISTEN_PEER_URLS, url)
                        .with(LISTEN_CLIENT_URLS, url)
                        .with(ADVERTISE_CLIENT_URLS, url);
        try (var server = EtcdServer.start(config);
                var local =
                        Clients.over(
                                new RpcClient(ClientConfig.builder().build(), server.channel()));
                var remote =
                        Client.connect(ClientConfig.of(server.clientUrls().getFirst().text()))) {
            local.kv().put("key", "x".repeat(256));
            for (int round = -WARM_UP_ROUNDS; round < ROUNDS; round++) {
                double inProcess = cpuMicrosPerGet(local);
                double loopback = cpuMicrosPerGet(remote);
                if (round < 0) continue;
                System.out.printf(
                        "in-process %.2f us, loopback %.2f us, ratio %.3f%n",
                        inProcess, loopback, inProcess / loopback);
            }
        }
    }

    private static double cpuMicrosPerGet(Client client) {
        var request = RangeRequest.newBuilder().setKey(Keys.of("key")).setSerializable(true);
        long startCpu = cpuNanos();
        long count = 0;
        for (long start = System.nanoTime(); System.nanoTime() - start < PHASE_NANOS; ) {
            count += client.kv().range(request.build()).getKvsCount();
        }
        return (cpuNanos() - startCpu) / 1e3 / count;
    }

    private static long cpuNanos() {
        return ProcessHandle.current().info().totalCpuDuration().orElseThrow().toNanos();
    }
}
