package io.quorate.engine.service.v2.cluster;

import io.quorate.api.common.GoFormat;
import io.quorate.api.common.JsonWriter;
import io.quorate.engine.node.Cluster;
import io.quorate.engine.node.metrics.AppendStatistics;
import io.quorate.engine.node.metrics.AppendStatistics.Rate;
import io.quorate.engine.service.v2.auth.V2Authorizer;
import io.quorate.engine.service.v2.protocol.GoTime;
import io.quorate.engine.service.v2.protocol.HttpStatusException;
import io.quorate.engine.service.v2.protocol.V2Backend;
import io.quorate.engine.state.model.Member;
import io.quorate.engine.v2store.V2Statistics;
import io.quorate.engine.v2store.V2Statistics.Operation;

import jakarta.inject.Inject;
import jakarta.ws.rs.GET;
import jakarta.ws.rs.Path;
import jakarta.ws.rs.container.ContainerRequestContext;
import jakarta.ws.rs.core.Context;
import jakarta.ws.rs.core.MediaType;
import jakarta.ws.rs.core.Response;

import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.time.Instant;
import java.util.EnumMap;
import java.util.Map;

/** The {@code /v2/stats} endpoints. */
@Path("/v2/stats")
public final class StatsResource {
    private static final Map<Operation, String> OPERATION_NAMES =
            new EnumMap<>(
                    Map.of(
                            Operation.GET, "gets",
                            Operation.SET, "sets",
                            Operation.DELETE, "delete",
                            Operation.UPDATE, "update",
                            Operation.CREATE, "create",
                            Operation.COMPARE_AND_SWAP, "compareAndSwap",
                            Operation.COMPARE_AND_DELETE, "compareAndDelete"));

    private static final Instant START_TIME =
            ProcessHandle.current().info().startInstant().orElseGet(Instant::now);

    private final V2Backend backend;
    private final V2Authorizer authorizer;

    @Inject
    StatsResource(V2Backend backend, V2Authorizer authorizer) {
        this.backend = backend;
        this.authorizer = authorizer;
    }

    /** Returns this member's Raft role and its sent and received append requests. */
    @GET
    @Path("self")
    public Response self(@Context ContainerRequestContext request) {
        authorizer.authorizeClusterRead(request);
        Cluster cluster = backend.cluster();
        Instant now = backend.now();
        Duration leaderAge = cluster.leaderAge().orElse(Duration.ZERO);
        JsonWriter json = JsonWriter.goCompatible().beginObject();
        json.name("name").value(backend.name());
        json.name("id").value(Long.toHexString(cluster.memberId()));
        json.name("state").value(isLeader(cluster) ? "StateLeader" : "StateFollower");
        json.name("startTime").value(GoTime.format(START_TIME));
        json.name("leaderInfo").beginObject();
        json.name("leader").value(cluster.leader() == 0 ? "" : Long.toHexString(cluster.leader()));
        json.name("uptime").value(GoFormat.formatDuration(leaderAge));
        json.name("startTime").value(GoTime.format(now.minus(leaderAge))).endObject();
        write("recv", cluster.appendStatistics().received(), json);
        write("send", cluster.appendStatistics().sent(), json);
        return jsonResponse(json.endObject());
    }

    private static boolean isLeader(Cluster cluster) {
        return cluster.leader() == cluster.memberId();
    }

    private static void write(String direction, Rate appendRate, JsonWriter json) {
        json.name(direction + "AppendRequestCnt").value(appendRate.count());
        if (appendRate.perSecond() != 0) {
            json.name(direction + "PkgRate").value(appendRate.perSecond());
            json.name(direction + "BandwidthRate").value(appendRate.bytesPerSecond());
        }
    }

    /** Returns the latency and counts of each follower. Available only on the leader. */
    @GET
    @Path("leader")
    public Response leader(@Context ContainerRequestContext request) {
        authorizer.authorizeClusterRead(request);
        Cluster cluster = backend.cluster();
        if (!isLeader(cluster)) {
            throw new HttpStatusException(403, "not current leader");
        }
        JsonWriter json = JsonWriter.goCompatible().beginObject();
        json.name("leader").value(Long.toHexString(cluster.memberId()));
        json.name("followers").beginObject();
        for (Member member : cluster.membership().members()) {
            if (member.id() != cluster.memberId()) {
                json.name(Long.toHexString(member.id()));
                write(cluster.appendStatistics().followerStats(member.id()), json);
            }
        }
        return jsonResponse(json.endObject().endObject());
    }

    private static void write(AppendStatistics.FollowerStats stats, JsonWriter json) {
        json.beginObject().name("latency").beginObject();
        json.name("current").value(stats.current()).name("average").value(stats.average());
        json.name("standardDeviation").value(stats.standardDeviation());
        json.name("minimum").value(stats.minimum()).name("maximum").value(stats.maximum());
        json.endObject().name("counts").beginObject();
        json.name("fail").value(stats.failures()).name("success").value(stats.successes());
        json.endObject().endObject();
    }

    /** Builds a response without the cluster ID header, which the other endpoints include. */
    private static Response jsonResponse(JsonWriter json) {
        byte[] body = json.toString().getBytes(StandardCharsets.UTF_8);
        return Response.ok(body, MediaType.APPLICATION_JSON_TYPE).build();
    }

    /** Returns the operation counts of the v2 store. */
    @GET
    @Path("store")
    public Response store(@Context ContainerRequestContext request) {
        authorizer.authorizeClusterRead(request);
        V2Statistics statistics = backend.store().statistics();
        JsonWriter json = JsonWriter.goCompatible().beginObject();
        for (Operation operation : Operation.values()) {
            json.name(OPERATION_NAMES.get(operation) + "Success")
                    .value(statistics.successCount(operation));
            json.name(OPERATION_NAMES.get(operation) + "Fail")
                    .value(statistics.failureCount(operation));
        }
        json.name("expireCount").value(statistics.expiredCount());
        json.name("watchers").value(backend.store().watcherCount());
        return jsonResponse(json.endObject());
    }
}
