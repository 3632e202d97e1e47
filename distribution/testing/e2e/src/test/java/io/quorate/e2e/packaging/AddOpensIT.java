package io.quorate.e2e.packaging;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.quorate.e2e.cli.StartupErrorIT;
import io.quorate.e2e.framework.Binaries;
import io.quorate.e2e.framework.Member;
import io.quorate.e2e.framework.Members;
import io.quorate.e2e.framework.ReleaseArtifacts;

import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;

/** Runs plugins whose manifests have {@code Add-Opens}. */
@Tag("nightly")
class AddOpensIT {
    private static final String IS_OPEN =
            "java.nio.Buffer.class.getDeclaredField(\"address\").trySetAccessible()";
    private static final String REQUIRE_OPEN = "if (!" + IS_OPEN + ") throw new Exception();";

    @RegisterExtension final Members members = Members.perTest();

    private final Path plugins = members.newDirectory("plugins");

    @Test
    void packageIsOpenedOnlyToPluginsThatDeclareIt() throws IOException {
        build(
                ProbePlugin.ADMISSION,
                "plain",
                "java.base/gone java.base io.quorate.engine.node/io.quorate.engine.auth java.base/java.nio");
        addDescriptor(build(ProbePlugin.ADMISSION, "modular", "java.base/java.nio"));
        ProbePlugin.ADMISSION.build(
                plugins.resolve("silent"), "silent", REQUIRE_OPEN.replace("!", ""));

        Member member =
                members.create(
                        "m",
                        Binaries.quorate(),
                        "--plugins-dir=" + plugins,
                        "--admission-plugin=plain,modular,silent");
        // The JVM exits if it cannot use the AOT cache.
        member.withEnv("QUORATE_JAVA_OPTS", "-XX:AOTMode=on").start();

        assertEquals(3, member.log().lines().filter(line -> line.contains("in Add-Opens")).count());
        String listed = sh("\"$1\"/bin/etcd plugins --plugins-dir=. 2>/dev/null | grep opens");
        assertTrue(
                listed.matches(
                        "modular .* module-layer %s\nplain .* class-path %<s\n"
                                .formatted(".*\\(opens java.base/java.nio\\).*")),
                listed);
    }

    @Test
    void etcdutlOpensPackage() throws IOException {
        build(ProbePlugin.BACKUP, "probe", "java.base/java.nio");
        assertEquals(
                "Error: the probe has run\n",
                sh("\"$1\"/bin/etcdutl backups list probe://store --plugins-dir=. 2>&1 || true"));
    }

    @Test
    void jvmWithoutTheOptionsOfTheScriptsIsToldWhichToAdd() throws IOException {
        addDescriptor(build(ProbePlugin.ADMISSION, "modular", "java.base/java.nio"));
        String command =
                "\"$JAVA_HOME\"/bin/java %s -p \"$1\"/lib -m io.quorate.etcd plugins --plugins-dir=. 2>&1 || true";

        String option =
                sh(command.formatted("")).replaceFirst("(?s).*start the JVM with (\\S+).*", "$1");

        assertEquals("--add-opens=java.base/java.nio=io.quorate.spi.loader", option);
        assertTrue(sh(command.formatted(option)).contains("(opens java.base/java.nio)"));
    }

    private Path build(ProbePlugin kind, String name, String packages) throws IOException {
        Path jar = kind.build(plugins.resolve(name), name, REQUIRE_OPEN);
        Path manifest =
                Files.writeString(jar.resolveSibling("manifest"), "Add-Opens: " + packages + "\n");
        StartupErrorIT.runJdkTool("jar", "-ufm", jar.toString(), manifest.toString());
        return jar;
    }

    private static void addDescriptor(Path jar) throws IOException {
        Path source =
                Files.writeString(
                        jar.resolveSibling("module-info.java"),
                        "module probe { requires io.quorate.spi.extension; provides io.quorate.spi.admission.AdmissionProvider with probe.Probe; }");
        String classes = jar.resolveSibling("classes").toString();
        StartupErrorIT.runJdkTool(
                "javac", "-p", Binaries.home() + "/lib", "-d", classes, source.toString());
        StartupErrorIT.runJdkTool("jar", "-uf", jar.toString(), "-C", classes, "module-info.class");
    }

    private String sh(String script) {
        return ReleaseArtifacts.sh(plugins, script, Binaries.home());
    }
}
