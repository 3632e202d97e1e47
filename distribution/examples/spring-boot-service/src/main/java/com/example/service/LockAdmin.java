package com.example.service;

import io.quorate.api.client.Client;
import io.quorate.api.client.LockInfo;

import org.springframework.web.bind.annotation.DeleteMapping;
import org.springframework.web.bind.annotation.GetMapping;
import org.springframework.web.bind.annotation.RequestParam;
import org.springframework.web.bind.annotation.RestController;

import java.util.List;

/** Lets an operator see the locks, and break one. */
@RestController
class LockAdmin {
    private final Client client;

    LockAdmin(Client client) {
        this.client = client;
    }

    @GetMapping("/locks")
    List<LockInfo> list() {
        return client.locks().list("locks/");
    }

    /** The token comes from the list, so a lock that has changed hands since is left alone. */
    @DeleteMapping("/locks")
    boolean breakLock(@RequestParam long token) {
        return list().stream()
                .filter(lock -> lock.holder().fencingToken() == token)
                .anyMatch(client.locks()::breakLock);
    }
}
