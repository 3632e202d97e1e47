package io.quorate.e2e.packaging;

import static org.junit.jupiter.api.Assertions.assertFalse;

import static java.nio.charset.StandardCharsets.UTF_8;

import com.sun.net.httpserver.HttpServer;

import io.quorate.e2e.framework.Binaries;
import io.quorate.e2e.framework.Exec;
import io.quorate.e2e.framework.Member;
import io.quorate.e2e.framework.Members;
import io.quorate.plugin.s3.SeaweedFs;
import io.quorate.testing.Wait;

import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;

import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;

/** Runs the installed plugin {@code s3}, whose class loader the plugin's own tests do not cover. */
@Tag("ci")
class S3PluginIT {
    private static final Path BASE = Path.of(System.getProperty("quorate.base", ""));
    private static final String URL = "s3://backups/cluster";
    private static final String TOKEN = "web-identity-token";

    /** SeaweedFS accepts its static credentials only without a session token. */
    private static final String STS_RESPONSE =
            """
            <AssumeRoleWithWebIdentityResponse><AssumeRoleWithWebIdentityResult>
              <Credentials>
                <AccessKeyId>%s</AccessKeyId><SecretAccessKey>%s</SecretAccessKey>
                <SessionToken></SessionToken><Expiration>2100-01-01T00:00:00Z</Expiration>
              </Credentials>
              <AssumedRoleUser><Arn>arn:aws:sts::123456789012:assumed-role/etcd/test</Arn></AssumedRoleUser>
            </AssumeRoleWithWebIdentityResult></AssumeRoleWithWebIdentityResponse>
            """
                    .formatted(SeaweedFs.ACCESS_KEY, SeaweedFs.SECRET_KEY);

    @RegisterExtension final Members members = Members.perTest();

    @Test
    void smallMemberBacksUpWithWebIdentityOverHttpsAndLogsNoCredentials() throws IOException {
        Path directory = members.newDirectory("s3");
        String pluginsDir = "--plugins-dir=" + directory.resolve("plugins");
        Path plugin = BASE.resolve("backends/backup-s3/target/plugin/s3");
        run(Binaries.quorate(), List.of("plugins", pluginsDir, "install", plugin.toString()));
        Path tokenFile = Files.writeString(directory.resolve("token"), TOKEN);
        try (SeaweedFs s3 = SeaweedFs.start(directory)) {
            s3.createBucket("backups");
            Map<String, String> settings = s3.httpsSettings();
            List<String> verify = new ArrayList<>(List.of("backups", "verify", URL, pluginsDir));
            verify.addAll(flags(settings));
            settings.remove("credentials-file");

            HttpServer sts = startSts();
            try {
                Member member =
                        members.create("s3", Binaries.quorate(), pluginsDir, "--backup-url=" + URL)
                                .addFlags("--memory-limit=256MiB", "--log-level=debug")
                                .addFlags(flags(settings).toArray(String[]::new))
                                .withEnv("AWS_ACCESS_KEY_ID", "")
                                .withEnv("AWS_REGION", "us-east-1")
                                .withEnv("AWS_ROLE_ARN", "arn:aws:iam::123456789012:role/etcd")
                                .withEnv("AWS_WEB_IDENTITY_TOKEN_FILE", tokenFile.toString())
                                .withEnv(
                                        "AWS_ENDPOINT_URL_STS",
                                        "http://127.0.0.1:" + sts.getAddress().getPort());
                member.start();
                run(
                        Binaries.quorateEtcdctl(),
                        List.of(
                                "--endpoints=" + member.endpoint(),
                                "--dial-timeout=60s",
                                "--command-timeout=60s",
                                "put",
                                "key",
                                "value"));
                awaitBackupOfRevision(member, 2);
                member.stop();
                for (String secret : List.of(TOKEN, SeaweedFs.SECRET_KEY, "Signature=")) {
                    assertFalse(member.log().contains(secret), "the log contains " + secret);
                }
            } finally {
                sts.stop(0);
            }
            run(Binaries.quorateEtcdutl(), verify);
        }
    }

    private static List<String> flags(Map<String, String> settings) {
        return settings.entrySet().stream().map(entry -> "--backup-setting=s3." + entry).toList();
    }

    /** Starts a token service that exchanges {@link #TOKEN} for the credentials of SeaweedFS. */
    private static HttpServer startSts() throws IOException {
        HttpServer sts =
                HttpServer.create(new InetSocketAddress(InetAddress.getLoopbackAddress(), 0), 0);
        sts.createContext(
                "/",
                exchange -> {
                    try (exchange) {
                        String request =
                                new String(exchange.getRequestBody().readAllBytes(), UTF_8);
                        boolean valid = request.contains("WebIdentityToken=" + TOKEN);
                        exchange.sendResponseHeaders(valid ? 200 : 403, 0);
                        if (valid) exchange.getResponseBody().write(STS_RESPONSE.getBytes(UTF_8));
                    }
                });
        sts.start();
        return sts;
    }

    private static void awaitBackupOfRevision(Member member, long revision) {
        Wait.until(
                () -> member.metric("quorate_backup_last_revision") >= revision,
                member::diagnostics);
    }

    private static void run(Path program, List<String> arguments) {
        List<String> command = new ArrayList<>(List.of(program.toString()));
        command.addAll(arguments);
        Exec.run(command, Map.of(), "").output();
    }
}
