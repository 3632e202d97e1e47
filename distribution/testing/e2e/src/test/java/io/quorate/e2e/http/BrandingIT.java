package io.quorate.e2e.http;

import static org.junit.jupiter.api.Assertions.assertEquals;

import static java.nio.charset.StandardCharsets.ISO_8859_1;
import static java.nio.charset.StandardCharsets.UTF_8;

import io.quorate.api.common.JsonReader;
import io.quorate.api.common.Product;
import io.quorate.e2e.framework.Binaries;
import io.quorate.e2e.framework.Exec;
import io.quorate.e2e.framework.Member;
import io.quorate.e2e.framework.Members;
import io.quorate.e2e.framework.ReleaseArtifacts;

import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;

import java.nio.file.Path;
import java.util.List;
import java.util.Map;

/** Runs an installation whose product name needs escaping in HTML and in JSON. */
@Tag("nightly")
class BrandingIT {
    private static final String PRODUCT = "Äcme \"K&amp;V\" </title><b>Store";

    @RegisterExtension final Members members = Members.perTest();

    @Test
    void productNameAppearsInLogAndConsole() throws Exception {
        Path home = members.newDirectory("home");
        String copy =
                "cd \"$1\" && mkdir \"$2/lib\" && cp -r bin conf \"$2\" && cp lib/*.jar \"$2/lib\"";
        Exec.Result copied =
                Exec.run(
                        List.of(
                                "sh",
                                "-c",
                                copy,
                                "sh",
                                Binaries.home().toString(),
                                home.toString()),
                        Map.of(),
                        "");
        assertEquals(0, copied.exitCode(), copied::stderr);
        new Product(
                        PRODUCT, "1.2", "etcd", "etcdctl", "etcdutl", "etcd", "etcd", "etcd", 2379,
                        2380)
                .write(home.resolve(Product.FILE));
        Member member =
                members.create("branded", home.resolve("bin/etcd")).withEnv("QUORATE_AOT", "off");
        member.start();

        String line =
                member.log()
                        .lines()
                        .filter(text -> text.contains("starting custom distribution"))
                        .findFirst()
                        .orElseThrow();
        Map<?, ?> fields = (Map<?, ?>) JsonReader.parse(line);
        assertEquals(PRODUCT, fields.get("product"));
        assertEquals("1.2", fields.get("product-version"));
        assertEquals(1, member.metric("quorate_build_info", "version=\"1.2\""));
        String versions =
                Exec.run(
                                Binaries.quorateEtcdctl(),
                                "--endpoints=" + member.endpoint(),
                                "--command-timeout=60s",
                                "endpoint",
                                "version")
                        .stdout();
        assertEquals(
                member.endpoint() + ", " + PRODUCT + ", 1.2, " + ReleaseArtifacts.VERSION + "\n",
                new String(versions.getBytes(ISO_8859_1), UTF_8));

        Browser browser = new Browser(members.newDirectory("downloads"));
        try {
            browser.open("http://" + member.endpoint() + "/console/").awaitText(".brand", PRODUCT);
        } finally {
            browser.close();
        }
    }
}
