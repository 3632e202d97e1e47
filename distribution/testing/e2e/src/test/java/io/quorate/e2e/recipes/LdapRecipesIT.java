package io.quorate.e2e.recipes;

import io.quorate.e2e.framework.Runbook;

import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

import java.io.IOException;

/**
 * Follows the LDAP recipes of {@code docs/operations/external-authentication.md}, and checks their
 * caveats.
 */
@Tag("nightly")
final class LdapRecipesIT {
    private static final String NO_ROLE = "no group of the user is mapped to a role";

    @Test
    void usersOf389DirectoryServerCanLogIn() throws IOException {
        try (var host = new Sandbox("ldap.example.com")) {
            host.run(
                    """
                    useradd --system --user-group dirsrv || id dirsrv
                    sed -i 's/^with_systemd = 1/with_systemd = 0/' /usr/share/dirsrv/inf/defaults.inf
                    cat >instance.inf <<EOF
                    [general]
                    full_machine_name = ldap.example.com
                    [slapd]
                    instance_name = example
                    root_password = manager-secret
                    [backend-userroot]
                    suffix = dc=example,dc=com
                    sample_entries = yes
                    EOF
                    dscreate from-file instance.inf &>dscreate.log
                    cp /etc/dirsrv/slapd-example/ca.crt /etc/etcd/ldap-ca.pem

                    idm() { dsidm example -b dc=example,dc=com "$@"; }
                    for user in alice bob; do
                      idm user create --uid $user --cn $user --displayName $user \\
                        --uidNumber 1000 --gidNumber 1000 --homeDirectory /home/$user
                      idm account reset_password uid=$user,ou=people,dc=example,dc=com $user-secret
                    done
                    idm group create --cn developers
                    idm group add_member developers uid=alice,ou=people,dc=example,dc=com
                    """);
            follow(host, "389 Directory Server");

            host.assertAccepted("alice:alice-secret");
            host.assertDenied("alice:wrong-secret", "refused the bind: 49 (invalid credentials)");
            host.assertDenied("bob:bob-secret", NO_ROLE);
            host.assertDenied("nobody:any-secret", "no entry matched a login");

            host.run(
                    "dsidm example -b dc=example,dc=com account lock uid=alice,ou=people,dc=example,dc=com");
            host.assertDenied("alice:alice-secret", "Account inactivated");
        }
    }

    @Test
    void usersOfSambaCanLogInThroughNestedButNotPrimaryGroups() throws IOException {
        try (var host = new Sandbox("dc1.example.com")) {
            host.run(
                    """
                    rm -f /etc/samba/smb.conf
                    samba-tool domain provision --realm=EXAMPLE.COM --domain=EXAMPLE --host-name=dc1 \\
                      --dns-backend=NONE --option='server services = ldap'
                    for user in alice bob carol; do samba-tool user create $user Secret-1; done
                    samba-tool computer create laptop
                    samba-tool group add developers
                    samba-tool group add team
                    samba-tool group addmembers developers team,bob,carol
                    samba-tool group addmembers team alice
                    """);
            startSamba(host);
            host.run("cp /var/lib/samba/private/tls/ca.pem /etc/etcd/ldap-ca.pem");
            follow(host, "Active Directory");

            // alice is a developer only through the nested group.
            host.assertAccepted("alice:Secret-1");
            host.assertDenied("alice:Wrong-1", "data 52e");
            host.assertDenied("laptop$:Secret-1", "no entry matched a login");

            host.assertAccepted("bob:Secret-1");
            host.run("samba-tool user setprimarygroup bob developers");
            host.assertDenied("bob:Secret-1", NO_ROLE);

            host.run("samba-tool user setpassword carol --newpassword=Secret-2");
            host.assertAccepted("carol:Secret-1");
            host.run("samba-tool user disable carol");
            host.assertDenied("carol:Secret-1", "refused the bind");
            host.assertDenied("carol:Secret-2", "data 533");

            host.run(
                    """
                    samba-tool user setpassword alice --newpassword=Secret-2
                    sed -i '/^.global.$/a old password allowed period = 0' /etc/samba/smb.conf
                    kill "$(cat /run/samba/samba.pid)"
                    """);
            host.await("! pgrep samba");
            startSamba(host);
            host.assertDenied("alice:Secret-1", "data 52e");
            host.assertAccepted("alice:Secret-2");
        }
    }

    private static void startSamba(Sandbox host) {
        host.run("samba --foreground --debug-stdout --model=single &>samba.log &");
        host.await(": </dev/tcp/127.0.0.1/636");
    }

    /** Creates the search account, and starts a member with timeouts for a busy machine. */
    private static void follow(Sandbox host, String heading) {
        host.setEnv("PASSWORD", "Search-secret-1");
        host.run(new Runbook("external-authentication.md").blocks(heading).getFirst());
        host.run("echo $PASSWORD >/etc/etcd/ldap-password");
        host.startMember(
                "distribution/plugins/ldap/target/plugin/ldap",
                new Runbook("external-authentication.md", "yaml").blocks(heading).getFirst()
                        + "    timeout: 50s\nauthentication-timeout: 60000000000\n");
        host.enableAuth();
    }
}
