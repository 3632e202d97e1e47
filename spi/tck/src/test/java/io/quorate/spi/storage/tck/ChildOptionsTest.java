package io.quorate.spi.storage.tck;

import static org.junit.jupiter.api.Assertions.assertEquals;

import org.junit.jupiter.api.Test;

import java.util.List;

class ChildOptionsTest {
    @Test
    void keepsWhatLibrariesNeed() {
        List<String> options =
                List.of(
                        "-Djava.library.path=/a b",
                        "--enable-preview",
                        "--add-opens=java.base/java.nio=ALL-UNNAMED",
                        "--sun-misc-unsafe-memory-access=allow");
        assertEquals(options, ChildOptions.inherit(options));
    }

    @Test
    void adaptsModuleOptionsToClassPath() {
        assertEquals(
                List.of("--add-exports=java.base/sun.nio.ch=ALL-UNNAMED", "--add-modules=java.sql"),
                ChildOptions.inherit(
                        List.of(
                                "--add-exports=java.base/sun.nio.ch=acme",
                                "--add-opens=acme/acme=ALL-UNNAMED",
                                "--add-modules=acme,java.sql")));
    }

    @Test
    void dropsHeapSettingsAndListeners() {
        assertEquals(
                List.of(),
                ChildOptions.inherit(
                        List.of(
                                "-Xms1g",
                                "-XX:+UseZGC",
                                "-agentlib:jdwp=address=5005",
                                "-Dcom.sun.management.jmxremote.port=9010")));
    }
}
