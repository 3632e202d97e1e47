package com.example.service;

import static org.awaitility.Awaitility.await;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;

import io.quorate.api.client.Client;
import io.quorate.api.client.Election;
import io.quorate.api.client.LockLostException;
import io.quorate.api.client.connection.ClientConfig;
import io.quorate.api.proto.AlarmRequest;
import io.quorate.api.proto.AlarmType;
import io.quorate.embedded.EmbeddedServer;
import io.quorate.embedded.junit.EmbeddedExtension;

import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;
import org.springframework.boot.SpringApplication;
import org.springframework.boot.health.actuate.endpoint.HealthEndpoint;
import org.springframework.boot.health.contributor.Status;
import org.springframework.context.ConfigurableApplicationContext;

import java.time.Duration;
import java.util.Optional;

/** Runs the application as a remote client of a test server. */
@ExtendWith(EmbeddedExtension.class)
class FaultsTest {
    private static ConfigurableApplicationContext start(EmbeddedServer server) {
        return SpringApplication.run(
                Application.class,
                "--quorate.mode=remote",
                "--quorate.endpoints=" + server.endpoint(),
                "--server.address=127.0.0.1",
                "--server.port=0");
    }

    @Test
    void reportIsNotStoredAfterItsLockIsLost(EmbeddedServer server) {
        try (var application = start(server)) {
            Reports reports = application.getBean(Reports.class);

            assertThrows(
                    LockLostException.class,
                    () ->
                            reports.publish(
                                    "daily",
                                    () -> {
                                        server.expireSessionOf("locks/reports/daily");
                                        return "outdated";
                                    }));

            assertEquals(
                    Optional.empty(), application.getBean(Client.class).kv().get("reports/daily"));
            reports.publish("daily", () -> "current");
        }
    }

    @Test
    void applicationStartsWhileTheStoreIsFullAndRecovers(EmbeddedServer server) {
        var alarm = AlarmRequest.newBuilder().setMemberID(1).setAlarm(AlarmType.NOSPACE);
        try (Client operator = Client.connect(ClientConfig.of(server.endpoint()))) {
            operator.maintenance()
                    .alarm(alarm.setAction(AlarmRequest.AlarmAction.ACTIVATE).build());

            try (var application = start(server)) {
                HealthEndpoint health = application.getBean(HealthEndpoint.class);
                assertEquals(Status.DOWN, health.healthForPath("quorate").getStatus());

                operator.maintenance()
                        .alarm(alarm.setAction(AlarmRequest.AlarmAction.DEACTIVATE).build());

                await().atMost(Duration.ofMinutes(1))
                        .until(application.getBean(Election.class)::isLeader);
                assertEquals(Status.UP, health.healthForPath("quorate").getStatus());
            }
        }
    }
}
