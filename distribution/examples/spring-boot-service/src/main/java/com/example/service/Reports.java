package com.example.service;

import io.quorate.api.client.Client;
import io.quorate.api.client.FencedLock;

import net.javacrumbs.shedlock.spring.annotation.SchedulerLock;

import org.springframework.scheduling.annotation.Scheduled;
import org.springframework.stereotype.Component;

import java.time.Duration;
import java.time.Instant;
import java.util.function.Supplier;

@Component
class Reports {
    private final Client client;

    Reports(Client client) {
        this.client = client;
    }

    /** Runs on one instance each night. */
    @Scheduled(cron = "0 0 3 * * *")
    @SchedulerLock(name = "nightly-report", lockAtLeastFor = "1m")
    void nightly() {
        publish("nightly", () -> "made at " + Instant.now());
    }

    /** Stores a report, unless this instance loses the report's lock while it makes it. */
    void publish(String name, Supplier<String> report) {
        try (FencedLock lock = client.lock("locks/reports/" + name, Duration.ofSeconds(5))) {
            lock.txn().put("reports/" + name, report.get()).commit();
        }
    }
}
