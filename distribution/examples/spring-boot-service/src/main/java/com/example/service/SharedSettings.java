package com.example.service;

import com.google.protobuf.ByteString;

import io.quorate.api.client.Client;
import io.quorate.api.client.Keys;
import io.quorate.api.client.Watch;
import io.quorate.api.proto.RangeRequest;
import io.quorate.api.proto.RangeResponse;
import io.quorate.api.proto.WatchCreateRequest;
import io.quorate.api.proto.mvcc.Event;
import io.quorate.api.proto.mvcc.KeyValue;

import org.springframework.web.bind.annotation.GetMapping;
import org.springframework.web.bind.annotation.PathVariable;
import org.springframework.web.bind.annotation.PutMapping;
import org.springframework.web.bind.annotation.RequestBody;
import org.springframework.web.bind.annotation.RestController;

import java.util.HashMap;
import java.util.Map;

/** Settings that any instance can change. A watch keeps each instance's copy current. */
@RestController
class SharedSettings extends BackgroundTask {
    static final String PREFIX = "settings/";

    private final Client client;
    private volatile Map<String, String> current = Map.of();

    SharedSettings(Client client) {
        this.client = client;
    }

    @GetMapping("/settings")
    Map<String, String> list() {
        return current;
    }

    @PutMapping("/settings/{name}")
    void put(@PathVariable String name, @RequestBody String value) {
        client.kv().put(PREFIX + name, value);
    }

    /** Lists the settings, and watches from the next revision so that it misses no change. */
    @Override
    void run() {
        ByteString start = Keys.of(PREFIX);
        ByteString end = Keys.prefixEnd(start);
        RangeResponse listed =
                client.kv().range(RangeRequest.newBuilder().setKey(start).setRangeEnd(end).build());
        Map<String, String> settings = new HashMap<>();
        listed.getKvsList().forEach(kv -> settings.put(name(kv), kv.getValue().toStringUtf8()));
        current = Map.copyOf(settings);
        var request =
                WatchCreateRequest.newBuilder()
                        .setKey(start)
                        .setRangeEnd(end)
                        .setStartRevision(listed.getHeader().getRevision() + 1);
        try (Watch watch = client.watch(request.build())) {
            for (var response = watch.next(); response.isPresent(); response = watch.next()) {
                for (Event event : response.get().getEventsList()) {
                    KeyValue kv = event.getKv();
                    if (event.getType() == Event.EventType.DELETE) settings.remove(name(kv));
                    else settings.put(name(kv), kv.getValue().toStringUtf8());
                }
                current = Map.copyOf(settings);
            }
        }
    }

    private static String name(KeyValue kv) {
        return kv.getKey().toStringUtf8().substring(PREFIX.length());
    }
}
