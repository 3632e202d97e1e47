package io.quorate.api.common;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;

import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;

class ProductTest {
    private static final Product ACME =
            new Product(
                    "Ä \\ Store",
                    "1.2",
                    "acme",
                    "acme-cli",
                    "acmeutl",
                    "store",
                    "keeper",
                    "acme-data",
                    3379,
                    3380);

    @ParameterizedTest
    @CsvSource(
            delimiter = '|',
            textBlock =
                    """
                    run "etcdctl member remove 1" | run "acme-cli member remove 1"
                    use etcdutl. | use acmeutl.
                    see "etcd init --help" | see "acme init --help"
                    start /opt/x/bin/etcd | start /opt/x/bin/acme
                    set ETCD_DATA_DIR or ETCDCTL_API | set ACME_DATA_DIR or ACME_CLI_API
                    -Xmx in QUORATE_JAVA_OPTS | -Xmx in ACME_JAVA_OPTS
                    """)
    void messagesNameTheProductsCommandsAndVariables(String message, String expected) {
        assertEquals(expected, ACME.rename(message));
        assertEquals(message, Product.STANDARD.renameAll(message));
    }

    @ParameterizedTest
    @ValueSource(
            strings = {
                "written by etcd 3.5, and etcd checks it",
                "etcdserver: request timed out",
                "open /tmp/etcdctl/x and /var/lib/etcd: no such file",
                "dial 10.0.0.1:2379",
                "io.quorate.etcdctl/io.quorate.etcdctl.Warmup",
                "$ETCD_WATCH_KEY and $QUORATE_AOT_PRIVATE"
            })
    void messagesKeepTheOtherProgramAndTheUsersPaths(String message) {
        assertEquals(message, ACME.rename(message));
    }

    @Test
    void ownTextAlsoGetsThePathsUnitsAndPorts() {
        assertEquals(
                "/etc/acme-data/acme.conf /etc/default/acme-data store-aot.service ~/.acme-data 12379:3379,:3380",
                ACME.renameAll(
                        "/etc/etcd/etcd.conf /etc/default/etcd etcd-aot.service ~/.etcd 12379:2379,:2380"));
    }

    @Test
    void descriptionSurvivesItsFileAndAnIncompleteFileIsRefused(@TempDir Path directory)
            throws IOException {
        Path file = directory.resolve("product");
        ACME.write(file);
        assertEquals(ACME, Product.read(file));

        Files.write(file, Files.readAllLines(file).subList(0, 3));
        assertThrows(UncheckedIOException.class, () -> Product.read(file));
    }
}
