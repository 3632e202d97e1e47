package com.example.service;

import com.google.protobuf.ByteString;

import io.quorate.api.client.Client;
import io.quorate.api.client.DecodedCache;

import org.springframework.web.bind.annotation.GetMapping;
import org.springframework.web.bind.annotation.PathVariable;
import org.springframework.web.bind.annotation.PutMapping;
import org.springframework.web.bind.annotation.RequestBody;
import org.springframework.web.bind.annotation.RestController;

import java.time.Duration;
import java.util.Map;

@RestController
class SharedSettings {
    private final Client client;
    private final DecodedCache<String> cache;

    SharedSettings(Client client) {
        this.client = client;
        this.cache = client.cache("settings/", ByteString::toStringUtf8);
    }

    /** Waits until the cache has every acknowledged write. Without a quorum, it fails. */
    @GetMapping("/settings")
    Map<String, String> list() {
        long revision = client.kv().txn().get("settings/").commit().getHeader().getRevision();
        return cache.awaitRevision(revision, Duration.ofSeconds(5)).toMap();
    }

    @PutMapping("/settings/{name}")
    void put(@PathVariable String name, @RequestBody String value) {
        client.kv().put("settings/" + name, value);
    }
}
