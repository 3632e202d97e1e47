package io.quorate.spi.loader;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;

import io.quorate.spi.transport.TransportProvider;

import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.spi.ToolProvider;
import java.util.stream.Stream;

class PluginLayerTest {
    private static final String MODULE =
            """
            module acme {
                requires io.quorate.spi.transport;
                provides io.quorate.spi.transport.TransportProvider with acme.Acme;
            }
            """;
    private static final String PROVIDER =
            """
            package acme;
            import io.quorate.spi.transport.*;
            public class Acme implements TransportProvider {
                public String name() { return getClass().getModule().getName(); }
                public String description() { return ""; }
                public int spiMajor() { return SPI_MAJOR; }
                public int spiMinor() { return SPI_MINOR; }
                public Transport open(TransportEnv env, TransportHandler handler) { return null; }
            }
            """;

    @Test
    void hostOnAClassPathFindsTheProviderOfAModuleOnce(@TempDir Path directory) throws IOException {
        assertFalse(PluginBundle.class.getModule().isNamed());
        Path module = Files.writeString(directory.resolve("module-info.java"), MODULE);
        Path provider = Files.writeString(directory.resolve("Acme.java"), PROVIDER);
        Path classes = directory.resolve("classes");
        run("javac", "-p", System.getProperty("java.class.path"), "-d", classes, module, provider);
        run("jar", "cf", directory.resolve("acme.jar"), "-C", classes, ".");

        PluginBundle bundle = PluginBundle.load(directory);
        List<TransportProvider> providers = bundle.providers(TransportProvider.class);

        assertEquals(List.of("acme"), providers.stream().map(TransportProvider::name).toList());
        bundle.unload();
    }

    private static void run(String tool, Object... arguments) {
        String[] words = Stream.of(arguments).map(Object::toString).toArray(String[]::new);
        assertEquals(
                0, ToolProvider.findFirst(tool).orElseThrow().run(System.out, System.err, words));
    }
}
