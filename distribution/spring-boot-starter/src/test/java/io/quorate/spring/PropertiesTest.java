package io.quorate.spring;

import static io.quorate.spring.Applications.application;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.quorate.api.client.Client;
import io.quorate.api.client.connection.ClientConfig;
import io.quorate.server.QuorateServer;

import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.springframework.boot.context.properties.bind.Binder;
import org.springframework.context.ApplicationContextInitializer;
import org.springframework.context.support.GenericApplicationContext;
import org.springframework.core.NestedExceptionUtils;
import org.springframework.core.env.AbstractEnvironment;
import org.springframework.core.env.MapPropertySource;
import org.springframework.core.env.PropertySource;
import org.springframework.core.env.SystemEnvironmentPropertySource;
import org.springframework.integration.support.locks.DefaultLockRegistry;
import org.springframework.integration.support.locks.LockRegistry;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Locale;
import java.util.Map;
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
                                "quorate.owner=billing-1",
                                "quorate.session-ttl=21s",
                                "quorate.connect-timeout=22s",
                                "quorate.call-timeout=23s",
                                "quorate.retry-timeout=24s")
                        .run()) {
            ClientConfig config = context.getBean(Client.class).config();

            assertEquals(List.of("a:2379", "b:2379"), config.endpoints());
            assertEquals(new ClientConfig.Credentials("app", "secret"), config.credentials().get());
            assertEquals("billing/", config.namespace());
            assertEquals("billing-1", config.owner());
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
        "endpoint=a:1, quorate.endpoint is not a property",
        "member.membership-secret=${UNSET_SECRET_WITH_A_NAME_OF_32_BYTES}, membership-secret has a ${...} placeholder",
        "endpoints=a:1 namespace=${UNSET}, quorate.namespace has a ${...} placeholder",
        "endpoints=a:1 owner.name=a, quorate.owner.name is not a property",
        "member.name=a, set data-dir",
        "member.data-dri=a, did you mean --data-dir",
        "endpoints=a:1 password=secret, set both or neither",
        "endpoints=a:1 ssl-bundle=missing, 'missing'' cannot be found'",
        "endpoints=http://a:1 ssl-bundle=b, use https",
        "endpoints=a:1 session-ttl=0s, sessionTtl must be positive",
        "endpoints=a:1 session-ttl=30000, write 30000s for seconds",
        "endpoints=a:1 username=app password=, set both or neither",
        "endpoints=a:1 restore-snapshot=a, remove it from a remote client",
        "mode=remote member.name=a, set quorate.endpoints",
        "mode=member endpoints=a:1, set data-dir"
    })
    void invalidPropertiesFailTheStart(String properties, String message) {
        var application = application("logging.level.root=off");
        for (String property : properties.split(" ")) application.properties("quorate." + property);

        Throwable failure = assertThrows(RuntimeException.class, () -> application.run().close());

        String actual = NestedExceptionUtils.getMostSpecificCause(failure).getMessage();
        assertTrue(actual.contains(message), actual);
    }

    @Test
    void eachEmptyPropertyIsAbsent() {
        var application =
                application(
                        "quorate.endpoints=a:1",
                        "quorate.member.data-dir=${UNSET:}",
                        "quorate.member.listen-client-urls=");
        for (var component : QuorateProperties.class.getRecordComponents()) {
            if (!component.getName().matches("endpoints|member")) {
                application.properties("quorate." + dashed(component.getName()) + "=${UNSET:}");
            }
        }
        try (var context = application.run()) {
            ClientConfig config = context.getBean(Client.class).config();
            assertEquals(times(ClientConfig.builder().build()), times(config));
            assertTrue(config.credentials().isEmpty() && config.tls().isEmpty());
        }
    }

    @Test
    void onePropertySelectsARemoteClientOrNothing() {
        String[] both = {"quorate.endpoints=a:1", "quorate.member.name=a"};
        try (var context = application(both).run("--quorate.mode=remote")) {
            assertEquals(List.of("a:1"), context.getBean(Client.class).endpoints());
        }
        try (var context = application(both).run("--quorate.enabled=false")) {
            assertEquals(
                    List.of(),
                    Stream.of(context.getBeanDefinitionNames())
                            .filter(name -> name.startsWith("quorate"))
                            .toList());
        }
    }

    @ParameterizedTest
    @CsvSource({
        "QUORATE_MEMBER_DATA_DIR, data-dir",
        "QUORATE_MEMBER_DATADIR, dataDir",
        "QUORATE_MEMBER_DATA_DIR, data_dir"
    })
    void firstSourceDecidesAFlagInAnySpelling(String variable, String property) {
        var argument =
                new MapPropertySource("argument", Map.of("quorate.member." + property, "argument"));
        var variables =
                new SystemEnvironmentPropertySource(
                        "test-systemEnvironment", Map.of(variable, "variable"));
        var file = new MapPropertySource("file", Map.of("quorate.member." + property, "file"));
        var empty = new MapPropertySource("empty", Map.of("quorate.member." + property, ""));

        assertEquals(List.of("argument"), flags(argument, variables, file).get("data-dir").texts());
        assertEquals(List.of("variable"), flags(variables, file).get("data-dir").texts());
        assertEquals(Map.of(), flags(empty, variables, file));
    }

    @Test
    void commasStayInASettingAndAListReplacesAnother() {
        String flag = "quorate.member.authentication-setting";
        var one = new MapPropertySource("one", Map.of(flag, "ldap.base=dc=a,dc=b"));
        var list =
                new SystemEnvironmentPropertySource(
                        "test-systemEnvironment",
                        Map.of(
                                "QUORATE_MEMBER_AUTHENTICATION_SETTING_1",
                                "p.b=2,3",
                                "QUORATE_MEMBER_AUTHENTICATION_SETTING_0",
                                "p.a=1"));
        var longer =
                new MapPropertySource(
                        "longer", Map.of(flag + "[0]", "x", flag + "[1]", "y", flag + "[2]", "z"));

        assertEquals(
                Map.of(
                        "authentication-setting",
                        new MemberFlags.Value(List.of("ldap.base=dc=a,dc=b"), false)),
                flags(one, list));
        assertEquals(
                Map.of(
                        "authentication-setting",
                        new MemberFlags.Value(List.of("p.a=1", "p.b=2,3"), true)),
                flags(list, longer, one));
    }

    @Test
    void listIsTrimmed() {
        var file =
                new MapPropertySource(
                        "file", Map.of("quorate.member.peer-cert-allowed-cn", "a , b\n"));
        assertEquals(List.of("a,b"), flags(file).get("peer-cert-allowed-cn").texts());
    }

    @ParameterizedTest
    @CsvSource({
        "initial-cluster, initial cluster is empty",
        "client-cert-auth, client-cert-auth",
        "root-password, root-password is empty",
        "root-password-file, root-password-file"
    })
    void emptyFlagWhoseDefaultIsUnsafeFailsTheStart(
            String flag, String message, @TempDir Path directory) {
        Map<String, String> flags = Applications.memberFlags(directory, "a");
        flags.put(flag, "${UNSET:}");
        var application = Applications.embedding(flags).properties("logging.level.root=off");

        Throwable failure = assertThrows(RuntimeException.class, () -> application.run().close());

        assertTrue(failure.getMessage().contains(message), failure.getMessage());
    }

    private static Map<String, MemberFlags.Value> flags(PropertySource<?>... sources) {
        var environment = new AbstractEnvironment() {};
        Stream.of(sources).forEach(environment.getPropertySources()::addLast);
        return MemberFlags.read(
                environment, QuorateServer.flagNames(), QuorateServer::isEmptyValueSignificant);
    }

    private static String dashed(String name) {
        return name.replaceAll("[A-Z]", "-$0").toLowerCase(Locale.ROOT);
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
            String name = dashed(component.getName());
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
