package io.quorate.e2e.recipes;

import static org.junit.jupiter.api.Assertions.assertEquals;

import io.quorate.e2e.framework.Runbook;

import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

import java.io.IOException;
import java.util.List;

/**
 * Follows the Keycloak recipe of {@code docs/operations/external-authentication.md}, and checks its
 * caveats.
 */
@Tag("nightly")
final class KeycloakRecipeIT {
    private static final String NO_ROLE = "no group of the user is mapped to a role";

    /** Has two clients that lack mappers. A user without a complete profile cannot log in. */
    private static final String REALM =
            """
            {"realm": "main", "enabled": true,
             "groups": [{"name": "developers", "subGroups": [{"name": "web"}]}],
             "users": [
              {"username": "alice", "enabled": true, "groups": ["/developers"],
               "firstName": "A", "lastName": "A", "email": "alice@example.com",
               "credentials": [{"type": "password", "value": "secret"}]},
              {"username": "bob", "enabled": true, "groups": ["/developers/web"],
               "firstName": "B", "lastName": "B", "email": "bob@example.com",
               "credentials": [{"type": "password", "value": "secret"}]}],
             "clients": [
              {"clientId": "plain", "publicClient": true, "directAccessGrantsEnabled": true},
              {"clientId": "no-groups", "publicClient": true, "directAccessGrantsEnabled": true,
               "protocolMappers": [
                {"name": "audience", "protocol": "openid-connect",
                 "protocolMapper": "oidc-audience-mapper",
                 "config": {"included.custom.audience": "etcd", "access.token.claim": "true"}}]}]}
            """;

    @Test
    void tokensNeedBothMappers() throws IOException {
        try (var host = new Sandbox("login.example.com", "keycloak-26.7.3")) {
            startKeycloak(host);
            List<String> commands = new Runbook("external-authentication.md").blocks("Keycloak");
            host.run(commands.getFirst());
            host.startMember(
                    "distribution/plugins/oidc/target/plugin/oidc",
                    new Runbook("external-authentication.md", "yaml").blocks("Keycloak").getFirst()
                            + "    ca-file: cert.pem\n    timeout: 50s\n"
                            + "authentication-timeout: 60000000000\n");
            host.enableAuth();

            host.setEnv("PASSWORD", "secret");
            assertEquals("OK\n", host.run(commands.getLast()));

            host.assertDenied(login(host, "no-groups", "alice"), NO_ROLE);
            host.assertDenied(login(host, "etcd", "bob"), NO_ROLE);
            host.assertDenied(login(host, "plain", "alice"), "JWT missing required aud claim");
        }
    }

    private static void startKeycloak(Sandbox host) {
        host.createCertificate("login.example.com");
        host.setEnv("CURL_CA_BUNDLE", "cert.pem");
        host.setEnv("REALM", REALM);
        host.run(
                """
                import=$(dirname "$(command -v kc.sh)")/../data/import
                mkdir -p "$import"
                echo "$REALM" >"$import/main-realm.json"
                export KC_BOOTSTRAP_ADMIN_USERNAME=admin KC_BOOTSTRAP_ADMIN_PASSWORD=admin
                JAVA_OPTS_APPEND=-XX:TieredStopAtLevel=1 kc.sh start-dev --import-realm \\
                  --hostname=https://login.example.com --https-port=443 \\
                  --https-certificate-file=$HOME/cert.pem --https-certificate-key-file=$HOME/key.pem \\
                  &>keycloak.log &
                """);
        host.await("curl -fsS https://login.example.com/realms/main");
        // kcadm.sh keeps its session in the JVM's user.home, which is outside the sandbox.
        host.setEnv("KC_OPTS", "-Duser.home=/run/home -XX:TieredStopAtLevel=1");
        host.await(
                "kcadm.sh config credentials --server http://localhost:8080 --realm master --user admin --password admin");
    }

    /** Returns the credentials for etcdctl, with a new access token as the password. */
    private static String login(Sandbox host, String client, String user) {
        String response =
                host.run(
                        """
                        curl -fsS https://login.example.com/realms/main/protocol/openid-connect/token \\
                          -d grant_type=password -d client_id=%s -d username=%s -d password=secret
                        """
                                .formatted(client, user));
        return "oidc:" + response.replaceFirst(".*\"access_token\":\"([^\"]+)\".*", "$1");
    }
}
