package io.quorate.e2e.packaging;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.quorate.e2e.framework.Binaries;
import io.quorate.e2e.framework.Exec;
import io.quorate.e2e.framework.Member;
import io.quorate.e2e.framework.Members;

import jdk.jfr.consumer.RecordingFile;

import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;

import javax.management.ObjectName;
import javax.management.remote.JMXConnectorFactory;
import javax.management.remote.JMXServiceURL;

/** The Prometheus JMX exporter, a JMX port and a flight recording. */
@Tag("nightly")
final class JavaMonitoringIT {
    @RegisterExtension final Members members = Members.perTest();

    @Test
    void monitoredMemberKeepsItsAotCache() throws IOException {
        String log = monitor(members, Binaries.quorate(), System.getProperty("java.home"));
        assertTrue(log.contains("using the AOT cache"), log);
    }

    /** Checks a member with all three, and the tools in its environment. Returns its log. */
    static String monitor(Members members, Path etcd, String javaHome) throws IOException {
        Path directory = members.newDirectory("monitoring");
        Path recording = directory.resolve("member.jfr");
        Path rules = Files.writeString(directory.resolve("exporter.yml"), "rules: []\n");
        String exporter = "127.0.0.1:" + Member.freePort();
        int jmxPort = Member.freePort();
        Path jmxOptions =
                Files.writeString(
                        directory.resolve("jmx.options"),
                        """
                        -Dcom.sun.management.jmxremote.port=%d
                        -Dcom.sun.management.jmxremote.host=127.0.0.1
                        -Dcom.sun.management.jmxremote.authenticate=false
                        -Dcom.sun.management.jmxremote.ssl=false
                        -Djava.rmi.server.hostname=127.0.0.1
                        """
                                .formatted(jmxPort));
        String options =
                "-javaagent:%s=%s:%s @%s -XX:StartFlightRecording=filename=%s"
                        .formatted(Binaries.jmxExporter(), exporter, rules, jmxOptions, recording);
        var environment =
                Map.of("QUORATE_JAVA_OPTS", options, "JAVA_HOME", javaHome, "QUORATE_AOT", "");
        Member member = members.create("monitored", etcd);
        environment.forEach(member::withEnv);
        member.start();

        String script =
                """
                curl -sS --noproxy '*' "http://$1/metrics" | grep -c '^jvm_threads_current'
                "$0"ctl --dial-timeout=60s --command-timeout=60s --endpoints="$2" put k v
                "$0"utl version >/dev/null
                "$0" --version >/dev/null
                """;
        var command = List.of("sh", "-ec", script, etcd.toString(), exporter, member.endpoint());
        assertEquals(new Exec.Result(0, "1\nOK\n", ""), Exec.run(command, environment, ""));
        String url = "service:jmx:rmi:///jndi/rmi://127.0.0.1:" + jmxPort + "/jmxrmi";
        try (var jmx = JMXConnectorFactory.connect(new JMXServiceURL(url))) {
            var names = jmx.getMBeanServerConnection().queryNames(ObjectName.WILDCARD, null);
            assertTrue(names.toString().contains("type=FlightRecorder"), names::toString);
        }
        member.stop();
        assertFalse(RecordingFile.readAllEvents(recording).isEmpty());
        return member.log();
    }
}
