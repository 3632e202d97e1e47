package io.quorate.e2e.security;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.quorate.e2e.framework.Binaries;
import io.quorate.e2e.framework.Member;
import io.quorate.e2e.framework.Members;
import io.quorate.e2e.framework.ReleaseArtifacts;
import io.quorate.testing.Wait;

import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executors;
import java.util.function.BooleanSupplier;

/** Runs members whose keys are encrypted, or were generated in SoftHSM and cannot be extracted. */
@Tag("ci")
class PrivateKeysIT {
    private static final String MODULE = "/usr/lib/softhsm/libsofthsm2.so";
    private static final String PIN = "s3cret-pin";

    /** Defines {@code generate TYPE LABEL ID}, which stores no certificate in the token. */
    private static final String PRELUDE =
            """
            export SOFTHSM2_CONF=$PWD/softhsm.conf GNUTLS_PIN=$2
            module=$1 bin=$3/bin token='pkcs11:token=etcd%20keys'
            generate() {
              p11tool --provider $module --login --generate-privkey $1 --label $2 --id $3 $token
              printf 'cn=key%s\\nip_address=127.0.0.1\\nsigning_key\\n' $3 > template
              certtool --provider $module -s --template template --load-privkey "$token;id=%$3;type=private" --outfile $2.crt
            }
            """;

    /**
     * Forwards to SoftHSM. Records logins and resets, and simulates faults while certain files
     * exist.
     */
    private static final String FAULTY_MODULE =
            """
            #include <dlfcn.h>
            #include <stdio.h>
            #include <string.h>
            #include <unistd.h>
            #define ARGUMENTS long a, long b, long c, long d, long e
            #define FORWARD(position) real[position](a, b, c, d, e)
            #define EXISTS(name) !access(DIR "/" name, F_OK)
            typedef long (*function)(ARGUMENTS);
            static function *real, list[69];
            static void record(const char *file) {
              FILE *log = fopen(file, "a");
              fputc('x', log);
              fclose(log);
            }
            static long finalize(ARGUMENTS) {
              record(DIR "/resets");
              return FORWARD(2);
            }
            static long info(ARGUMENTS) {
              long status = FORWARD(7);
              if (EXISTS("final-try")) ((long *) b)[12] |= 0x20000;
              return status;
            }
            static long open_session(ARGUMENTS) {
              if (!EXISTS("no-more-sessions")) return FORWARD(13);
              record(DIR "/refused-sessions");
              return 0xb1;
            }
            static long login(ARGUMENTS) {
              record(DIR "/logins");
              return EXISTS("login-error") ? 0x30 : FORWARD(19);
            }
            static long sign_init(ARGUMENTS) {
              return EXISTS("sign-error") ? 0x68 : FORWARD(43);
            }
            static long sign(ARGUMENTS) {
              if (EXISTS("hang")) record(DIR "/hanging");
              while (EXISTS("hang")) usleep(1000);
              return FORWARD(44);
            }
            long C_GetFunctionList(function **out) {
              ((long (*)(function **)) dlsym(dlopen(MODULE, RTLD_NOW), "C_GetFunctionList"))(&real);
              *out = memcpy(list, real, sizeof list);
              list[2] = finalize, list[7] = info, list[13] = open_session, list[19] = login;
              list[43] = sign_init, list[44] = sign;
              return 0;
            }
            """;

    @RegisterExtension final Members members = Members.perTest();

    private final Path directory = members.newDirectory("keys");
    private final String query =
            "?module-path=%s/faulty.so&pin-source=file://%<s/pin".formatted(directory);
    private final String clientKey = "pkcs11:token=etcd%20keys;object=client" + query;

    @BeforeEach
    void createTokens() throws IOException {
        Files.writeString(directory.resolve("faulty.c"), FAULTY_MODULE);
        sh(
                """
                cc -shared -fPIC -DDIR="\\"$PWD\\"" -DMODULE="\\"$module\\"" -o faulty.so faulty.c
                mkdir tokens
                echo "directories.tokendir = $PWD/tokens" > softhsm.conf
                softhsm2-util --init-token --free --label other --pin other --so-pin officer
                softhsm2-util --init-token --free --label 'etcd keys' --pin $2 --so-pin officer
                echo $2 > pin
                touch logins resets hanging refused-sessions
                generate ecdsa client 01
                """);
    }

    @Test
    void tokenKeysServeThroughRotationAndOutage() {
        sh("generate 'rsa --bits 2048' peer 02");
        String listing = sh("p11tool --provider $module --login --list-privkeys $token");
        assertEquals(2, listing.lines().filter(line -> line.contains("NEVER_EXTRACTABLE")).count());
        String peerKey = listing.replaceFirst("(?s).*URL: (\\S+object=peer\\S+).*", "$1") + query;
        Member member = member(clientKey, "peer.crt", peerKey);
        member.addFlags("--trusted-ca-file=" + directory.resolve("peer.crt")).start();
        assertEquals("x", sh("cat logins"));
        assertEquals(
                "OK\n",
                sh(
                        "$bin/etcdctl --endpoints=https://127.0.0.1:%d --command-timeout=60s --dial-timeout=60s --cacert=client.crt --cert=peer.crt --key='%s' put k v 2>&1"
                                .formatted(member.clientPort(), peerKey)));
        member.stop();
        member.removeFlags("--trusted-ca-file").start();

        assertEquals("key01", connect(member.clientPort(), "-tls1_2"));
        for (String hash : List.of("SHA256", "SHA384", "SHA512")) {
            assertEquals("key02", connect(member.peerPort(), "-tls1_2 -sigalgs RSA+" + hash));
            assertEquals("key02", connect(member.peerPort(), "-tls1_3 -sigalgs RSA-PSS+" + hash));
        }
        sh("generate ecdsa client 03");
        assertEquals("key03", connect(member.clientPort(), "-tls1_3"));

        sh("mv tokens removed");
        awaitWhileConnectionsFail(member, "resets");
        sh("echo wrong > pin; mv removed tokens; : > logins");
        awaitWhileConnectionsFail(member, "logins");
        awaitWhileConnectionsFail(member, "resets");
        assertEquals("x", sh("cat logins"));
        sh("printf '\\357\\273\\277%s \\r\\n\\r\\n' $2 > pin");
        awaitHandshake(member, member.clientPort(), "key03");
        awaitHandshake(member, member.peerPort(), "key02");
        assertFalse(member.log().contains(PIN) || member.log().contains("WARNING"), member::log);
        assertTrue(member.log().contains("using an experimental feature"), member::log);
    }

    /** The bound grows with the elapsed time, so a slow machine cannot fail the test. */
    @Test
    void failingConnectionsResetTheLibraryOnlyEveryFewSeconds() {
        Member member = member(clientKey, "client.crt", clientKey);
        member.start();
        sh(
                """
                cp client.crt matching.crt
                openssl req -x509 -nodes -newkey ec -pkeyopt ec_paramgen_curve:P-256 -subj /CN=a -keyout a.key -out mismatched.crt
                """);
        for (String fault :
                List.of(
                        "cp mismatched.crt client.crt",
                        "touch sign-error",
                        "touch sign-error login-error")) {
            long start = System.nanoTime();
            sh(": > logins; : > resets; " + fault);
            for (int i = 0; i < 10; i++) assertEquals("", connect(member.clientPort(), ""));
            awaitWhileConnectionsFail(member, "logins");
            long calls = Math.max(count("logins"), count("resets"));
            long seconds = Duration.ofNanos(System.nanoTime() - start).toSeconds();
            assertTrue(calls <= 1 + seconds / 5, fault + ": " + calls + " in " + seconds + " s");
            sh("rm -f sign-error login-error; cp matching.crt client.crt");
        }
        awaitHandshake(member, member.clientPort(), "key01");
    }

    @Test
    void handshakesUseAsManySessionsAsTheTokenAllows() {
        Member member = member(clientKey, "client.crt", clientKey);
        member.start();
        sh("touch no-more-sessions");
        connectWhileSignaturesHang(member, () -> count("refused-sessions") == 7);
        sh("rm no-more-sessions; : > hanging");
        connectWhileSignaturesHang(member, () -> count("hanging") == 8);
        assertEquals("x", sh("cat logins resets"));
    }

    /** Starts 12 handshakes, and lets the token continue when the condition holds. */
    private void connectWhileSignaturesHang(Member member, BooleanSupplier condition) {
        sh("touch hang");
        try (var clients = Executors.newCachedThreadPool()) {
            List<CompletableFuture<String>> names = new ArrayList<>();
            for (int i = 0; i < 12; i++) {
                names.add(
                        CompletableFuture.supplyAsync(
                                () -> connect(member.clientPort(), ""), clients));
            }
            try {
                Wait.until(
                        condition::getAsBoolean, () -> "hanging signatures: " + count("hanging"));
            } finally {
                sh("rm hang");
            }
            for (var name : names) assertEquals("key01", name.join(), member::log);
        }
    }

    @ParameterizedTest
    @ValueSource(strings = {"jdk", "conscrypt", "fips"})
    @Tag("nightly")
    void hungTokenBreaksOnlyNewConnections(String plugin) {
        Member member = member(clientKey, "client.crt", clientKey);
        Binaries.cryptoFlags(plugin).forEach(member::addFlags);
        member.start();
        sh(
                """
                python3 - <<END
                import http.client, os, ssl, concurrent.futures
                def connect(_=None):
                    c = http.client.HTTPSConnection('127.0.0.1', %d, context=ssl._create_unverified_context())
                    try: c.connect()
                    except OSError: return None
                    return c
                established = connect()
                open('hang', 'w')
                assert not any(list(concurrent.futures.ThreadPoolExecutor(32).map(connect, range(32))))
                established.request('POST', '/v3/kv/put', '{"key":"aw=="}')
                assert established.getresponse().status == 200
                os.remove('hang')
                while not connect(): pass
                END
                """
                        .formatted(member.clientPort()));
        member.awaitLog("no response in time");
    }

    @Test
    void startFailsWithoutRiskingOrLoggingThePin() {
        assertStartFails(clientKey + "&pin-value=" + PIN, "use pin-source=FILE");
        assertStartFails("pkcs11:object=client" + query, "2 tokens match");
        assertStartFails("pkcs11:token=absent" + query, "no token matches");
        sh("touch final-try");
        assertStartFails(clientKey, "one try left");
        assertEquals("", sh("cat logins; rm final-try; echo not-$2 > pin"));
        assertStartFails(clientKey, "the token rejected the PIN");
        assertEquals("x", sh("cat logins"));
    }

    @Test
    void encryptedKeyServesClientsAndPeers() {
        sh(
                """
                openssl genpkey -algorithm RSA -aes256 -pass file:pin -out key.pem
                openssl req -x509 -key key.pem -passin file:pin -subj /CN=key04 -out client.crt
                """);
        String key = directory.resolve("key.pem").toString();
        Member member = member(key, "client.crt", key);
        member.addFlags("--key-passphrase-file=" + directory.resolve("pin")).start();
        assertEquals("key04", connect(member.clientPort(), ""));
        assertEquals("key04", connect(member.peerPort(), ""));
    }

    /** Anyone can make the proxy connect to a member, by asking for its metrics. */
    @Test
    void proxyDoesNotDecryptItsKeyForEachRequest() {
        sh(
                """
                openssl genpkey -algorithm RSA -aes256 -pass file:pin -out key.pem
                openssl req -x509 -key key.pem -passin file:pin -subj /O=proxy -out proxy.crt
                cp pin passphrase
                """);
        Member member = member(clientKey, "client.crt", clientKey);
        member.addFlags("--trusted-ca-file=" + directory.resolve("proxy.crt")).start();
        sh(
                """
                $bin/etcd grpc-proxy start --endpoints https://127.0.0.1:%d --listen-addr 127.0.0.1:%d \\
                  --cacert client.crt --cert proxy.crt --key key.pem --key-passphrase-file passphrase >proxy.log 2>&1 &
                trap "cat proxy.log; kill $!" EXIT
                metrics() { curl -sSf --noproxy '*' -o metrics "$@" http://127.0.0.1:%2$d/metrics && grep etcd_server_has_leader metrics; }
                metrics --retry 120 --retry-delay 1 --retry-connrefused
                rm passphrase
                metrics
                """
                        .formatted(member.clientPort(), Member.freePort()));
    }

    /** Connects to both ports until the library records another call in a file. */
    private void awaitWhileConnectionsFail(Member member, String file) {
        long before = count(file);
        Wait.until(
                () -> {
                    assertEquals("", connect(member.clientPort(), ""));
                    assertEquals("", connect(member.peerPort(), ""));
                    return count(file) > before;
                },
                member::log);
    }

    private void awaitHandshake(Member member, int port, String commonName) {
        Wait.until(() -> connect(port, "").equals(commonName), member::log);
    }

    /** Returns the number of calls that the library has recorded in a file. */
    private long count(String file) {
        return directory.resolve(file).toFile().length();
    }

    private void assertStartFails(String key, String error) {
        Member member = member(key, "client.crt", key);
        member.launch();
        assertEquals(1, member.awaitExit(), member::log);
        assertTrue(member.log().contains(error), member::log);
        assertFalse(member.log().contains(PIN), member::log);
    }

    private Member member(String key, String peerCertificate, String peerKey) {
        return members.create("m", Binaries.quorate(), "--key-file=" + key)
                .addFlags("--cert-file=" + directory.resolve("client.crt"))
                .addFlags("--peer-cert-file=" + directory.resolve(peerCertificate))
                .withEnv("ETCD_PEER_KEY_FILE", peerKey)
                .withEnv("SOFTHSM2_CONF", directory.resolve("softhsm.conf").toString())
                .withTls();
    }

    /** Returns the common name of the server, or an empty string if the handshake fails. */
    private String connect(int port, String options) {
        String command = "openssl s_client -brief -connect 127.0.0.1:%d %s </dev/null 2>&1 || true";
        return sh(command.formatted(port, options))
                .replaceFirst("(?s).*Peer certificate: CN ?= ?(\\w+).*|.*", "$1");
    }

    private String sh(String script) {
        return ReleaseArtifacts.sh(directory, PRELUDE + script, MODULE, PIN, Binaries.home());
    }
}
