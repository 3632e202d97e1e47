package io.quorate.e2e.recipes;

import static org.junit.jupiter.api.Assertions.assertTrue;

import io.quorate.e2e.framework.Runbook;

import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

import java.io.IOException;
import java.util.regex.Pattern;
import java.util.stream.Collectors;

/** Follows the recipes of {@code docs/operations/s3.md}, and restores the resulting backups. */
@Tag("nightly")
final class S3RecipesIT {
    private static final String URL = "s3://backups/etcd";

    @Test
    void backupInMinioCanBeRestored() throws IOException {
        try (var host =
                new Sandbox("minio.example.com", "minio-2025.01.20", "minio-client-2025.08.13")) {
            host.createCertificate("minio.example.com");
            host.run(
                    """
                    mkdir -p certs .mc/certs/CAs
                    cp cert.pem certs/public.crt
                    cp key.pem certs/private.key
                    cp cert.pem .mc/certs/CAs
                    export MINIO_ROOT_USER=admin MINIO_ROOT_PASSWORD=admin-secret MINIO_UPDATE=off
                    minio server --certs-dir=certs data &>minio.log &
                    """);
            host.await("mc alias set minio https://minio.example.com:9000 admin admin-secret");
            host.run("mc ready minio");
            host.setEnv("SECRET", "etcd-secret");
            host.run(commands("MinIO"));
            writeCredentials(host, "etcd", "etcd-secret");

            backUpAndRestore(host, configuration("MinIO") + "    ca-file: cert.pem\n");

            // Retention needs the permission to delete.
            host.run(
                    """
                    mc alias set member https://minio.example.com:9000 etcd etcd-secret
                    mc cp policy.json member/backups/etcd/expired
                    mc rm member/backups/etcd/expired
                    """);
        }
    }

    @Test
    void backupInGarageNeedsTheRegionAndCanBeRestored() throws IOException {
        try (var host = new Sandbox("garage.example.com", "garage-2.2.0")) {
            host.run(
                    """
                    cat >/etc/garage.toml <<EOF
                    metadata_dir = "/var/lib/garage/meta"
                    data_dir = "/var/lib/garage/data"
                    replication_factor = 1
                    rpc_bind_addr = "127.0.0.1:3901"
                    rpc_secret = "$(openssl rand -hex 32)"
                    [s3_api]
                    s3_region = "garage"
                    api_bind_addr = "127.0.0.1:3900"
                    EOF
                    garage server &>garage.log &
                    """);
            host.await("garage status");
            host.run(
                    """
                    garage layout assign --zone=a --capacity=1G "$(garage node id -q | cut -d@ -f1)"
                    garage layout apply --version=1
                    """);
            String key = host.run(commands("Garage"));
            writeCredentials(host, field(key, "Key ID"), field(key, "Secret key"));

            String configuration = configuration("Garage");
            backUpAndRestore(host, configuration);

            String withoutRegion = flags(configuration.replace("region: garage", ""));
            String error = host.tryRun("etcdutl backups list " + URL + withoutRegion).stderr();
            assertTrue(error.contains("check s3.region"), error);
        }
    }

    private static void backUpAndRestore(Sandbox host, String configuration) {
        host.startMember("backends/backup-s3/target/plugin/s3", configuration);
        host.run("etcdctl put key value");
        host.await("curl -s localhost:2379/metrics | grep '^quorate_backup_last_revision 2'");
        host.run(
                """
                etcdutl backups verify %1$s
                etcdutl backups restore %1$s --snapshot-file export.db
                """
                        .formatted(URL + flags(configuration)));
        String status = host.run("etcdutl snapshot status export.db -w json");
        assertTrue(status.contains("\"revision\":2,"), status);
    }

    /** Returns the plugin's settings in a configuration file as flags, each after a space. */
    private static String flags(String configuration) {
        return Pattern.compile("(?m)^ {4}(\\S+): (.+)$")
                .matcher(configuration)
                .results()
                .map(setting -> " --backup-setting=s3." + setting.group(1) + "=" + setting.group(2))
                .collect(Collectors.joining());
    }

    private static String field(String output, String name) {
        return output.replaceFirst("(?s).*?" + name + ": +(\\S+).*", "$1");
    }

    private static void writeCredentials(Sandbox host, String id, String secret) {
        host.run(
                """
                cat >/etc/etcd/s3-credentials <<EOF
                [default]
                aws_access_key_id=%s
                aws_secret_access_key=%s
                EOF
                """
                        .formatted(id, secret));
    }

    private static String commands(String heading) {
        return new Runbook("s3.md").blocks(heading).getFirst();
    }

    private static String configuration(String heading) {
        return new Runbook("s3.md", "yaml").blocks(heading).getFirst();
    }
}
