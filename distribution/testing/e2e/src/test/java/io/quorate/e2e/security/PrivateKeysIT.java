package io.quorate.e2e.security;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.quorate.e2e.framework.Binaries;
import io.quorate.e2e.framework.Member;
import io.quorate.e2e.framework.Members;
import io.quorate.e2e.framework.ReleaseArtifacts;

import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;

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

    /** Forwards to SoftHSM. Records logins, and simulates faults while certain files exist. */
    private static final String FAULTY_MODULE =
            """
            #include <dlfcn.h>
            #include <stdio.h>
            #include <string.h>
            #include <unistd.h>
            typedef long (*function)(long, long, long, long, long);
            static function *real, list[69];
            static long info(long slot, long out, long c, long d, long e) {
              long status = real[7](slot, out, c, d, e);
              if (!access(DIR "/final-try", F_OK)) ((long *) out)[12] |= 0x20000;
              return status;
            }
            static long login(long a, long b, long c, long d, long e) {
              FILE *log = fopen(DIR "/logins", "a");
              fputc('x', log);
              fclose(log);
              return real[19](a, b, c, d, e);
            }
            static long sign(long a, long b, long c, long d, long e) {
              while (!access(DIR "/hang", F_OK)) usleep(1000);
              return real[44](a, b, c, d, e);
            }
            long C_GetFunctionList(function **out) {
              ((long (*)(function **)) dlsym(dlopen(MODULE, RTLD_NOW), "C_GetFunctionList"))(&real);
              *out = memcpy(list, real, sizeof list);
              list[7] = info, list[19] = login, list[44] = sign;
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
                touch logins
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
        assertEquals("", connect(member.clientPort(), ""));
        sh("mv removed tokens; echo wrong > pin; : > logins");
        assertEquals("", connect(member.clientPort(), ""));
        assertEquals("", connect(member.clientPort(), ""));
        assertEquals("", connect(member.peerPort(), ""));
        assertEquals("x", sh("cat logins"));
        sh("echo $2 > pin");
        assertEquals("key03", connect(member.clientPort(), ""));
        assertEquals("key02", connect(member.peerPort(), ""));
        assertFalse(member.log().contains(PIN) || member.log().contains("WARNING"), member::log);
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
