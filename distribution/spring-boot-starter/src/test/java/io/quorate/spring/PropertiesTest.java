package io.quorate.spring;

import static io.quorate.spring.Applications.application;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.quorate.api.client.Client;
import io.quorate.api.client.connection.ClientConfig;

import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.springframework.boot.context.properties.bind.Binder;
import org.springframework.context.ApplicationContextInitializer;
import org.springframework.context.support.GenericApplicationContext;
import org.springframework.core.NestedExceptionUtils;
import org.springframework.integration.support.locks.DefaultLockRegistry;
import org.springframework.integration.support.locks.LockRegistry;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Locale;
import java.util.stream.Stream;

/** Checks what the properties configure, without a cluster. */
class PropertiesTest {
    @Test
    void propertiesReachTheClient() {
        try (var context =
                application(
                                "quorate.endpoints=a:2379,b:2379",
                                "quorate.username=app",
                                "quorate.password=secret",
                                "quorate.namespace=billing/",
                                "quorate.session-ttl=21",
                                "quorate.connect-timeout=22s",
                                "quorate.call-timeout=23s",
                                "quorate.retry-timeout=24s")
                        .run()) {
            ClientConfig config = context.getBean(Client.class).config();

            assertEquals(List.of("a:2379", "b:2379"), config.endpoints());
            assertEquals(new ClientConfig.Credentials("app", "secret"), config.credentials().get());
            assertEquals("billing/", config.namespace());
            assertEquals(
                    Stream.of(21, 22, 23, 24).map(Duration::ofSeconds).toList(), times(config));
            assertFalse(context.getBean(QuorateProperties.class).toString().contains("secret"));
        }
    }

    @Test
    void defaultsAreThoseOfTheClient() {
        QuorateProperties defaults =
                new Binder(List.of()).bindOrCreate("quorate", QuorateProperties.class);

        assertEquals(times(ClientConfig.builder().build()), times(defaults.clientConfig().build()));
    }

    @ParameterizedTest
    @CsvSource({
        "namespace=a/, set quorate.endpoints for a remote cluster",
        "endpoints=a:1 member.name=a, remove one of the two groups",
        "ssl-bundle=b member.name=a, remove one of the two groups",
        "endpoint=a:1, [quorate.endpoint] were left unbound",
        "member.name=a, set data-dir",
        "member.data-dri=a, did you mean --data-dir",
        "endpoints=a:1 password=secret, set both or neither",
        "endpoints=a:1 ssl-bundle=missing, 'missing'' cannot be found'",
        "endpoints=http://a:1 ssl-bundle=b, use https",
        "endpoints=a:1 session-ttl=0, sessionTtl must be positive"
    })
    void invalidPropertiesFailTheStart(String properties, String message) {
        var application = application("logging.level.root=off");
        for (String property : properties.split(" ")) application.properties("quorate." + property);

        Throwable failure = assertThrows(RuntimeException.class, () -> application.run().close());

        String actual = NestedExceptionUtils.getMostSpecificCause(failure).getMessage();
        assertTrue(actual.contains(message), actual);
    }

    @Test
    void beansOfTheApplicationReplaceThoseOfTheStarter() {
        ApplicationContextInitializer<GenericApplicationContext> beans =
                context -> {
                    context.registerBean(
                            "own", Client.class, () -> Client.connect(ClientConfig.of("a:1")));
                    context.registerBean(
                            "locks", DefaultLockRegistry.class, () -> new DefaultLockRegistry());
                };
        try (var context = application().initializers(beans).run()) {
            assertEquals(List.of("own"), List.of(context.getBeanNamesForType(Client.class)));
            assertEquals(
                    List.of("locks"), List.of(context.getBeanNamesForType(LockRegistry.class)));
        }
    }

    @Test
    void metadataDescribesEachProperty() throws IOException {
        String metadata =
                Files.readString(
                        Path.of("target/classes/META-INF/spring-configuration-metadata.json"));

        for (var component : QuorateProperties.class.getRecordComponents()) {
            String name = component.getName().replaceAll("[A-Z]", "-$0").toLowerCase(Locale.ROOT);
            assertTrue(
                    metadata.matches("(?s).*\"quorate." + name + "\",[^}]*\"description\".*"),
                    name);
        }
        assertTrue(metadata.contains("quorate.member.keys"));
    }

    private static List<Duration> times(ClientConfig config) {
        return List.of(
                config.sessionTtl(),
                config.connectTimeout(),
                config.callTimeout(),
                config.retryTimeout());
    }
}
