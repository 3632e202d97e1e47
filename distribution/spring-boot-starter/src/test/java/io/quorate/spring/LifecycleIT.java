package io.quorate.spring;

import static io.quorate.spring.Applications.embedding;
import static io.quorate.spring.Applications.memberFlags;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.quorate.api.client.Client;
import io.quorate.api.client.Election;
import io.quorate.api.client.Registration;
import io.quorate.api.client.RequestFailedException;
import io.quorate.server.QuorateServer;
import io.quorate.testing.Wait;

import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import org.springframework.context.ApplicationContext;
import org.springframework.context.SmartLifecycle;
import org.springframework.context.annotation.Bean;

import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CountDownLatch;

/** Checks that recipes, the client and the member follow the life cycle of their application. */
class LifecycleIT {
    @TempDir Path directory;

    static class Job {
        @Bean
        Election election(Client client) {
            return client.election("job", "app", term -> new CountDownLatch(1).await());
        }

        @Bean
        Registration registration(Client client) {
            return client.register("instance", "app");
        }
    }

    /**
     * Counts the keys when it starts, stops and closes. It declares no dependency on the client.
     */
    static class Component implements SmartLifecycle, AutoCloseable {
        final List<Integer> keyCounts = new ArrayList<>();
        private final ApplicationContext context;
        private Client client;
        private boolean isRunning;

        Component(ApplicationContext context) {
            this.context = context;
        }

        @Override
        public void start() {
            client = context.getBean(Client.class);
            close();
            isRunning = true;
        }

        @Override
        public void stop() {
            close();
            isRunning = false;
        }

        @Override
        public void close() {
            keyCounts.add(client.kv().prefix("").size());
        }

        @Override
        public boolean isRunning() {
            return isRunning;
        }
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void recipesExistOnlyWhileAllComponentsRun(boolean lazy) {
        var application = embedding(memberFlags(directory, "a")).lazyInitialization(lazy);
        Component component;
        try (var context = application.sources(Component.class, Job.class).run()) {
            component = context.getBean(Component.class);
            assertEquals(2, context.getBean(Client.class).kv().prefix("").size());
        }
        assertEquals(List.of(0, 0, 0), component.keyCounts);
    }

    @Test
    void pausedContextLendsItsPortsAndDataToAnother() {
        Map<String, String> flags = memberFlags(directory, "a");
        Client client;
        try (var first = embedding(flags).sources(Job.class).run()) {
            client = first.getBean(Client.class);
            QuorateServer member = first.getBean(QuorateServer.class);
            var cache = client.cache("key");

            first.pause();
            long revision;
            try (var second = embedding(flags).run()) {
                assertEquals(List.of(), second.getBean(Client.class).kv().prefix(""));
                revision =
                        second.getBean(Client.class)
                                .kv()
                                .put("key", "value")
                                .getHeader()
                                .getRevision();
            }
            assertFalse(member.terminated().isDone());
            assertTrue(member.liveness().ok());
            assertFalse(member.readiness().ok());
            first.restart();

            assertEquals(
                    Map.of("key", "value"),
                    cache.awaitRevision(revision, Duration.ofMinutes(1)).toMap());
            Wait.until(first.getBean(Election.class)::isLeader);
            first.pause();
        }
        assertThrows(RequestFailedException.class, () -> client.kv().get("key"));
    }
}
