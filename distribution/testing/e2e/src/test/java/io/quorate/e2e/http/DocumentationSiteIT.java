package io.quorate.e2e.http;

import static org.junit.jupiter.api.Assertions.assertEquals;

import com.sun.net.httpserver.HttpServer;
import com.sun.net.httpserver.SimpleFileServer;

import io.quorate.e2e.framework.Exec;

import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

import java.net.InetSocketAddress;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;

/** Builds the documentation site, which checks its links, and reads it in a real browser. */
@Tag("nightly")
final class DocumentationSiteIT {
    private static final Path SCRIPT = Path.of(System.getProperty("quorate.base", ""), ".ci/site");

    @Test
    void navigationAndSearchWorkOnAStaticServer(@TempDir Path root) {
        Exec.Result build =
                Exec.run(List.of(SCRIPT.toString(), root.resolve("site").toString()), Map.of(), "");
        assertEquals(0, build.exitCode(), build::stderr);

        // The site is below the server's root, where an absolute link would fail.
        HttpServer server =
                SimpleFileServer.createFileServer(
                        new InetSocketAddress("127.0.0.1", 0),
                        root,
                        SimpleFileServer.OutputLevel.NONE);
        server.start();
        try (var browser = new Browser(root)) {
            browser.open("http://127.0.0.1:" + server.getAddress().getPort() + "/site/")
                    .awaitText("main h2", "Maturity")
                    .clickOn("nav a[href$='storage-backends.html']")
                    .awaitText("main h1", "Storage backends")
                    .awaitText("main ol > li > pre", "systemctl restart etcd");

            // This page is outside the docs directory.
            browser.clickOn("main table a[href$='file/README.html']")
                    .awaitText("main h1", "backends/file");

            browser.clickOn("#mdbook-search-toggle")
                    .type("input[type=search]", "fsync")
                    .clickOn("#mdbook-searchresults a[href$='#quoratefsyncslow']")
                    .awaitText("main h1", "Monitoring with Prometheus");
            assertEquals(List.of(), browser.consoleErrors());
        } finally {
            server.stop(0);
        }
    }
}
