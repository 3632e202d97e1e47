package io.quorate.engine.server.automation;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.quorate.api.common.JsonReader;
import io.quorate.api.common.JsonWriter;
import io.quorate.engine.node.automation.Formation;
import io.quorate.engine.node.automation.Formation.RestorePoint;
import io.quorate.engine.node.automation.Origin;
import io.quorate.engine.node.automation.PeerStatus;
import io.quorate.engine.node.automation.PeerStatus.LogState;
import io.quorate.engine.node.automation.PeerStatus.RestorePlan;
import io.quorate.engine.node.automation.PendingMember;
import io.quorate.engine.node.automation.Volume.JoinState;
import io.quorate.engine.node.automation.Volume.Location;
import io.quorate.engine.node.membership.ExistingCluster;
import io.quorate.engine.raft.protocol.EntryId;
import io.quorate.engine.state.model.Member;

import org.jspecify.annotations.Nullable;

import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.function.Consumer;
import java.util.function.Function;

/**
 * The JSON form of statuses and of the files of a volume. Numbers are hexadecimal strings, because
 * they have 64 bits. Unknown fields are ignored, so that later releases can add some. The {@code
 * read} methods throw {@link IllegalArgumentException} for malformed input.
 */
final class AutomationJson {
    private AutomationJson() {}

    /** Writes a status, with the values of the flags that a new member must not drop, by name. */
    static byte[] write(PeerStatus status, Map<String, String> flags) {
        return object(json -> {
            json.name("flags").beginObject();
            flags.forEach((name, value) -> json.name(name).value(value));
            json.endObject();
            status.restorePlan()
                    .ifPresent(plan -> {
                        json.name("restorePlan")
                                .beginObject()
                                .name("request")
                                .value(plan.request());
                        json.name("history").value(plan.history()).endObject();
                    });
            switch (status) {
                case PeerStatus.Waiting waiting -> {
                    write(json.name("candidate"), waiting.pendingMember());
                    json.name("empty").value(waiting.empty());
                    number(json, "restoreId", waiting.restoreId());
                    waiting.proposal()
                            .ifPresent(proposal -> write(json.name("proposal"), proposal));
                }
                case PeerStatus.Running running -> {
                    json.name("peerUrl").value(running.peerUrl());
                    number(json, "memberId", running.memberId());
                    write(json.name("cluster"), running.cluster());
                    json.name("leader").value(running.leader());
                    number(json, "appliedIndex", running.appliedIndex());
                    number(json, "desiredSize", running.desiredSize());
                    running.origin()
                            .ifPresent(origin -> {
                                writeFields(json.name("origin").beginObject(), origin);
                                json.endObject();
                            });
                    json.name("askerRemoved").value(running.askerRemoved());
                    json.name("askerConnected").value(running.askerConnected());
                    number(json, "term", running.log().term());
                    number(json, "lastTerm", running.log().lastEntry().term());
                    number(json, "lastIndex", running.log().lastEntry().index());
                    json.name("unconfirmedCopy").value(running.log().unconfirmedCopy());
                    running.log()
                            .stalledAt()
                            .ifPresent(entry -> {
                                json.name("stalledAt").beginObject();
                                number(json, "term", entry.term());
                                number(json, "index", entry.index());
                                json.endObject();
                            });
                }
            }
        });
    }

    static PeerStatus readStatus(byte[] bytes) {
        Fields json = Fields.parse(bytes);
        Optional<RestorePlan> plan =
                json.optional("restorePlan")
                        .map(fields ->
                                new RestorePlan(
                                        fields.string("request"), fields.string("history")));
        if (json.has("candidate")) {
            return new PeerStatus.Waiting(
                    pendingMember(json.object("candidate")),
                    json.get("empty", Boolean.class),
                    json.number("restoreId"),
                    json.optional("proposal").map(AutomationJson::formation),
                    plan);
        }
        return new PeerStatus.Running(
                json.string("peerUrl"),
                json.number("memberId"),
                cluster(json.object("cluster")),
                json.get("leader", Boolean.class),
                json.number("appliedIndex"),
                (int) json.number("desiredSize"),
                json.optional("origin").map(AutomationJson::origin),
                json.get("askerRemoved", Boolean.class),
                json.get("askerConnected", Boolean.class),
                new LogState(
                        json.number("term"),
                        new EntryId(json.number("lastTerm"), json.number("lastIndex")),
                        json.get("unconfirmedCopy", Boolean.class),
                        json.optional("stalledAt")
                                .map(entry ->
                                        new EntryId(entry.number("term"), entry.number("index")))),
                plan);
    }

    /** Returns a flag of a status; an empty string if it has none of that name. */
    static String readFlag(byte[] status, String name) {
        return Fields.parse(status)
                .optional("flags")
                .filter(flags -> flags.has(name))
                .map(flags -> flags.string(name))
                .orElse("");
    }

    static byte[] write(Location location) {
        return object(json -> {
            number(json, "memberId", location.memberId());
            json.name("peerUrl").value(location.peerUrl());
        });
    }

    static Location readLocation(byte[] bytes) {
        Fields json = Fields.parse(bytes);
        return new Location(json.number("memberId"), json.string("peerUrl"));
    }

    static byte[] write(Origin origin) {
        return object(json -> writeFields(json, origin));
    }

    static Origin readOrigin(byte[] bytes) {
        return origin(Fields.parse(bytes));
    }

    static byte[] write(JoinState joinState) {
        return object(json -> {
            number(json, "nonce", joinState.nonce());
            strings(json, "proposedUrls", joinState.proposedUrls());
        });
    }

    static JoinState readJoinState(byte[] bytes) {
        Fields json = Fields.parse(bytes);
        return new JoinState(json.number("nonce"), json.strings("proposedUrls"));
    }

    private static void writeFields(JsonWriter json, Origin origin) {
        switch (origin) {
            case Origin.Founded(Formation formation) -> write(json.name("founded"), formation);
            case Origin.Adopted(long restoreId) -> number(json, "adoptedRestoreId", restoreId);
            case Origin.Joined(ExistingCluster cluster, long restoreId) -> {
                write(json.name("joined"), cluster);
                number(json, "restoreId", restoreId);
            }
        }
    }

    private static Origin origin(Fields json) {
        if (json.has("adoptedRestoreId")) {
            return new Origin.Adopted(json.number("adoptedRestoreId"));
        }
        return json.has("founded")
                ? new Origin.Founded(formation(json.object("founded")))
                : new Origin.Joined(cluster(json.object("joined")), json.number("restoreId"));
    }

    private static void write(JsonWriter json, Formation formation) {
        json.beginObject().name("founders").beginArray();
        formation.founders().forEach(founder -> write(json, founder));
        json.endArray();
        formation
                .restorePoint()
                .ifPresent(point -> {
                    number(json.name("restorePoint").beginObject(), "restoreId", point.restoreId());
                    json.name("history").value(point.history());
                    number(json, "index", point.index());

                    json.endObject();
                });
        json.endObject();
    }

    private static Formation formation(Fields json) {
        return new Formation(
                json.objects("founders", AutomationJson::pendingMember),
                json.optional("restorePoint")
                        .map(point ->
                                new RestorePoint(
                                        point.number("restoreId"),
                                        point.string("history"),
                                        point.number("index"))));
    }

    private static void write(JsonWriter json, PendingMember pendingMember) {
        json.beginObject().name("name").value(pendingMember.name());
        json.name("peerUrl").value(pendingMember.peerUrl());
        number(json, "nonce", pendingMember.nonce());
        json.endObject();
    }

    private static PendingMember pendingMember(Fields json) {
        return new PendingMember(json.string("name"), json.string("peerUrl"), json.number("nonce"));
    }

    private static void write(JsonWriter json, ExistingCluster cluster) {
        number(json.beginObject(), "id", cluster.clusterId());
        json.name("members").beginArray();
        for (Member member : cluster.members()) {
            number(json.beginObject(), "id", member.id());
            json.name("name").value(member.name());
            strings(json, "peerUrls", member.peerUrls());
            strings(json, "clientUrls", member.clientUrls());
            json.name("learner").value(member.learner()).endObject();
        }
        json.endArray().endObject();
    }

    private static ExistingCluster cluster(Fields json) {
        return new ExistingCluster(
                json.number("id"),
                json.objects(
                        "members",
                        member ->
                                new Member(
                                        member.number("id"),
                                        member.string("name"),
                                        member.strings("peerUrls"),
                                        member.strings("clientUrls"),
                                        member.get("learner", Boolean.class))));
    }

    private static byte[] object(Consumer<JsonWriter> fields) {
        JsonWriter json = JsonWriter.plain().beginObject();
        fields.accept(json);
        return json.endObject().toString().getBytes(UTF_8);
    }

    private static void number(JsonWriter json, String name, long value) {
        json.name(name).value(Long.toHexString(value));
    }

    private static void strings(JsonWriter json, String name, List<String> values) {
        json.name(name).beginArray();
        values.forEach(json::value);
        json.endArray();
    }

    /** A parsed object. */
    private record Fields(Map<?, ?> values) {
        static Fields parse(byte[] bytes) {
            return of(JsonReader.parse(new String(bytes, UTF_8)));
        }

        private static Fields of(@Nullable Object value) {
            return new Fields(cast(value, Map.class, "object"));
        }

        private static <T> T cast(@Nullable Object value, Class<T> type, String name) {
            if (value != null && type.isInstance(value)) return type.cast(value);
            throw new IllegalArgumentException("missing or invalid " + name);
        }

        boolean has(String name) {
            return values.containsKey(name);
        }

        <T> T get(String name, Class<T> type) {
            return cast(values.get(name), type, name);
        }

        String string(String name) {
            return get(name, String.class);
        }

        long number(String name) {
            return Long.parseUnsignedLong(string(name), 16);
        }

        Fields object(String name) {
            return of(values.get(name));
        }

        Optional<Fields> optional(String name) {
            return has(name) ? Optional.of(object(name)) : Optional.empty();
        }

        List<String> strings(String name) {
            List<?> elements = get(name, List.class);
            return elements.stream().map(value -> cast(value, String.class, name)).toList();
        }

        <T> List<T> objects(String name, Function<Fields, T> reader) {
            List<?> elements = get(name, List.class);
            return elements.stream().map(Fields::of).map(reader).toList();
        }
    }
}
