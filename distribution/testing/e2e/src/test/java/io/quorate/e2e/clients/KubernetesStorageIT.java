package io.quorate.e2e.clients;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.quorate.e2e.framework.Binaries;
import io.quorate.e2e.framework.Exec;
import io.quorate.e2e.framework.Member;
import io.quorate.e2e.framework.Members;
import io.quorate.e2e.framework.ProxyProcess;

import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;

import java.nio.file.Path;
import java.util.List;
import java.util.Map;

/**
 * Runs kube-apiserver's storage packages against etcd, Quorate, and Quorate behind its gRPC proxy,
 * and compares the results.
 */
@Tag("ci")
final class KubernetesStorageIT {
    @RegisterExtension final Members members = Members.perTest();

    /**
     * The watch cache can serve a consistent list only if progress notifications arrive after all
     * preceding events.
     */
    @Test
    @Tag("GP-05")
    @Tag("WA-25")
    @Tag("WA-35")
    @Tag("SD-92")
    void consistentListsAreServedFromWatchCacheAlsoThroughProxy() {
        Path testProgram = Binaries.kubernetesStorage();
        Member etcd = members.start("etcd", Binaries.etcd37());
        String expected = runSession(testProgram, etcd.endpoint(), "/registry");
        assertTrue(expected.contains(": 20 fallback=false success=true\n"), expected);
        Member quorate = members.start("quorate", Binaries.quorate());
        assertEquals(expected, runSession(testProgram, quorate.endpoint(), "/registry"));
        try (ProxyProcess proxy =
                new ProxyProcess(Binaries.quorate(), quorate.endpoint(), List.of())) {
            assertEquals(expected, runSession(testProgram, proxy.endpoint(), "/proxied"));
        }
    }

    private static String runSession(Path testProgram, String endpoint, String keyPrefix) {
        List<String> command = List.of(testProgram.toString(), "http://" + endpoint, keyPrefix);
        return Exec.run(command, Map.of(), "").output();
    }
}
