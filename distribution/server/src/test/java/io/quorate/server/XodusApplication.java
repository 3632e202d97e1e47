package io.quorate.server;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.quorate.api.client.Client;

import java.lang.management.ManagementFactory;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.stream.Collectors;

import javax.management.ObjectName;

/**
 * An application that has its own Xodus environment while it runs a member on {@code xodus}. It
 * calls Xodus by reflection, because {@link GuestIT} selects the version.
 */
final class XodusApplication {
    /** Each of these breaks a member that reads it. */
    private static final Map<String, String> PROPERTIES =
            Map.of(
                    "exodus.env.isReadonly", "true",
                    "exodus.cipherId", "unknown",
                    "exodus.log.cleanDirectoryExpected", "true",
                    "exodus.bindings.interner", "xodus",
                    "exodus.util.stringInternerNumberOfGenerations", "0");

    private XodusApplication() {}

    static void main(String[] arguments) {
        try {
            run();
            System.exit(0);
        } catch (Exception | Error e) {
            e.printStackTrace();
            System.exit(1);
        }
    }

    private static void run() throws Exception {
        String directory = Path.of(System.getProperty("guest.directory"), "own").toString();
        Object environment =
                xodus("Environments")
                        .getMethod("newInstance", String.class)
                        .invoke(null, directory);
        createStore(environment, "before");
        Set<ObjectName> beans = xodusBeans();
        Set<Thread> threads = xodusThreads();
        PROPERTIES.forEach(System::setProperty);

        QuorateServer.Builder builder = GuestApplication.builder(0, 1);
        for (long version = 1; version <= 2; version++) {
            try (QuorateServer server = builder.start();
                    Client client = server.client()) {
                client.kv().put("key", "value");
                assertEquals(version, client.kv().get("key").orElseThrow().getVersion());
                assertEquals(beans, xodusBeans());
            }
        }

        assertEquals(threads, xodusThreads());
        assertTrue(createStore(environment, "after").containsAll(List.of("before", "after")));
    }

    /** Returns the names of the environment's stores. */
    private static List<?> createStore(Object environment, String name) throws Exception {
        Class<?> type = xodus("Environment");
        Object transaction = type.getMethod("beginTransaction").invoke(environment);
        Object config = xodus("StoreConfig").getField("WITHOUT_DUPLICATES").get(null);
        type.getMethod("openStore", String.class, xodus("StoreConfig"), xodus("Transaction"))
                .invoke(environment, name, config, transaction);
        assertEquals(true, xodus("Transaction").getMethod("flush").invoke(transaction));
        Object names =
                type.getMethod("getAllStoreNames", xodus("Transaction"))
                        .invoke(environment, transaction);
        xodus("Transaction").getMethod("abort").invoke(transaction);
        return (List<?>) names;
    }

    private static Class<?> xodus(String name) throws ClassNotFoundException {
        return Class.forName("jetbrains.exodus.env." + name);
    }

    private static Set<ObjectName> xodusBeans() throws Exception {
        return ManagementFactory.getPlatformMBeanServer()
                .queryNames(new ObjectName("*exodus*:*"), null);
    }

    private static Set<Thread> xodusThreads() {
        return Thread.getAllStackTraces().keySet().stream()
                .filter(thread -> thread.getName().matches("Exodus .*|threadJobProcessor.*"))
                .collect(Collectors.toSet());
    }
}
