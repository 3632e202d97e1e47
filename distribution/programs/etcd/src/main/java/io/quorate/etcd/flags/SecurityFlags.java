package io.quorate.etcd.flags;

import io.quorate.etcd.flags.ServerFlag.Section;
import io.quorate.etcd.flags.ServerFlag.Support;
import io.quorate.etcd.flags.ServerFlag.Type;

import java.util.List;

/** Flags about TLS for clients and members, and about users. */
final class SecurityFlags {
    /** In the order of the help. */
    static final List<ServerFlag> ALL =
            List.of(
                    ServerFlag.of(
                            "cert-file",
                            Section.SECURITY,
                            Type.STRING,
                            "",
                            "",
                            Support.SUPPORTED,
                            "Certificate of the client listeners.",
                            "PEM, read again at each handshake."),
                    ServerFlag.of(
                            "key-file",
                            Section.SECURITY,
                            Type.STRING,
                            "",
                            "",
                            Support.SUPPORTED,
                            "Key of the client listeners.",
                            "PEM without a password."),
                    ServerFlag.of(
                            "client-cert-auth",
                            Section.SECURITY,
                            Type.BOOL,
                            "false",
                            "",
                            Support.SUPPORTED,
                            "Asks clients for certificates.",
                            "--trusted-ca-file alone does so too; only with this flag, a client"
                                    + " without a token is the user that the common name (CN) of its"
                                    + " certificate names."),
                    ServerFlag.of(
                            "client-cert-file",
                            Section.SECURITY,
                            Type.STRING,
                            "",
                            "",
                            Support.NO_EFFECT,
                            "Certificate with which the server calls itself.",
                            "Nothing here calls its own client port; the pair is checked at the"
                                    + " start."),
                    ServerFlag.of(
                            "client-key-file",
                            Section.SECURITY,
                            Type.STRING,
                            "",
                            "",
                            Support.NO_EFFECT,
                            "Key with which the server calls itself.",
                            "Nothing here calls its own client port; the pair is checked at the"
                                    + " start."),
                    ServerFlag.of(
                            "client-crl-file",
                            Section.SECURITY,
                            Type.STRING,
                            "",
                            "",
                            Support.SUPPORTED,
                            "Revocation list for client certificates.",
                            "DER or PEM, read again at each connection."),
                    ServerFlag.of(
                            "client-cert-allowed-hostname",
                            Section.SECURITY,
                            Type.COMMA_SEPARATED,
                            "",
                            "",
                            Support.SUPPORTED,
                            "Host names that client certificates may have.",
                            ""),
                    ServerFlag.of(
                            "trusted-ca-file",
                            Section.SECURITY,
                            Type.STRING,
                            "",
                            "",
                            Support.SUPPORTED,
                            "Certificates that vouch for clients.",
                            "Read once."),
                    ServerFlag.of(
                            "auto-tls",
                            Section.SECURITY,
                            Type.BOOL,
                            "false",
                            "",
                            Support.SUPPORTED,
                            "Client listeners with a certificate made at the start.",
                            "It lies in fixtures/client of the data directory and is used as long"
                                    + " as it is there."),
                    ServerFlag.of(
                            "peer-cert-file",
                            Section.SECURITY,
                            Type.STRING,
                            "",
                            "",
                            Support.SUPPORTED,
                            "Certificate of the peer listeners.",
                            "PEM, read again at each handshake; shown to other members too."),
                    ServerFlag.of(
                            "peer-key-file",
                            Section.SECURITY,
                            Type.STRING,
                            "",
                            "",
                            Support.SUPPORTED,
                            "Key of the peer listeners.",
                            "PEM without a password."),
                    ServerFlag.of(
                            "peer-client-cert-auth",
                            Section.SECURITY,
                            Type.BOOL,
                            "false",
                            "",
                            Support.SUPPORTED,
                            "Asks members for certificates.",
                            "--peer-trusted-ca-file alone does so too."),
                    ServerFlag.of(
                            "peer-client-cert-file",
                            Section.SECURITY,
                            Type.STRING,
                            "",
                            "",
                            Support.SUPPORTED,
                            "Certificate with which this member calls others.",
                            ""),
                    ServerFlag.of(
                            "peer-client-key-file",
                            Section.SECURITY,
                            Type.STRING,
                            "",
                            "",
                            Support.SUPPORTED,
                            "Key with which this member calls others.",
                            ""),
                    ServerFlag.of(
                            "peer-trusted-ca-file",
                            Section.SECURITY,
                            Type.STRING,
                            "",
                            "",
                            Support.SUPPORTED,
                            "Certificates that vouch for members.",
                            "Read once."),
                    ServerFlag.of(
                            "peer-cert-allowed-cn",
                            Section.SECURITY,
                            Type.COMMA_SEPARATED,
                            "",
                            "",
                            Support.SUPPORTED,
                            "Common names that members' certificates may have.",
                            "Not together with --peer-cert-allowed-hostname."),
                    ServerFlag.of(
                            "peer-cert-allowed-hostname",
                            Section.SECURITY,
                            Type.COMMA_SEPARATED,
                            "",
                            "",
                            Support.SUPPORTED,
                            "Host names that members' certificates may have.",
                            ""),
                    ServerFlag.of(
                            "peer-auto-tls",
                            Section.SECURITY,
                            Type.BOOL,
                            "false",
                            "",
                            Support.SUPPORTED,
                            "Peer listeners with a certificate made at the start.",
                            "It lies in fixtures/peer of the data directory. It encrypts, but does"
                                    + " not tell who the other is."),
                    ServerFlag.of(
                            "self-signed-cert-validity",
                            Section.SECURITY,
                            Type.UNSIGNED,
                            "1",
                            "",
                            Support.SUPPORTED,
                            "Years that certificates made at the start are valid.",
                            "Used with --auto-tls and --peer-auto-tls only."),
                    ServerFlag.of(
                            "peer-crl-file",
                            Section.SECURITY,
                            Type.STRING,
                            "",
                            "",
                            Support.SUPPORTED,
                            "Revocation list for members' certificates.",
                            "DER or PEM, read again at each connection."),
                    ServerFlag.of(
                            "cipher-suites",
                            Section.SECURITY,
                            Type.LIST,
                            "",
                            "",
                            Support.SUPPORTED,
                            "Cipher suites of TLS 1.2, in Go's names; those of TLS 1.3 are always"
                                    + " on.",
                            "Some that Go knows are off in Java; they are left out with a"
                                    + " warning."),
                    ServerFlag.of(
                            "cors",
                            Section.SECURITY,
                            Type.ORIGINS,
                            "*",
                            "",
                            Support.SUPPORTED,
                            "Origins that browsers may call from, as scheme://host:port.",
                            "Unless the flag is set, other origins can only read monitoring"
                                    + " endpoints; an explicit * allows all."),
                    ServerFlag.of(
                            "host-whitelist",
                            Section.SECURITY,
                            Type.COMMA_SEPARATED,
                            "*",
                            "",
                            Support.SUPPORTED,
                            "Host names that HTTP requests without TLS may carry; * allows all.",
                            ""),
                    ServerFlag.of(
                            "tls-min-version",
                            Section.SECURITY,
                            Type.STRING,
                            "TLS1.2",
                            "",
                            Support.SUPPORTED,
                            "Oldest TLS version to speak, TLS1.2 or TLS1.3.",
                            ""),
                    ServerFlag.of(
                            "tls-max-version",
                            Section.SECURITY,
                            Type.STRING,
                            "",
                            "",
                            Support.SUPPORTED,
                            "Newest TLS version to speak; empty is the newest there is.",
                            ""),
                    ServerFlag.of(
                            "auth-token",
                            Section.AUTH,
                            Type.STRING,
                            "simple",
                            "",
                            Support.SUPPORTED,
                            "Kind of authentication token, simple or jwt with its options.",
                            ""),
                    ServerFlag.of(
                            "bcrypt-cost",
                            Section.AUTH,
                            Type.UNSIGNED,
                            "10",
                            "",
                            Support.SUPPORTED,
                            "Strength of the hash of passwords, 4 to 31; each one more takes twice"
                                    + " as long.",
                            ""),
                    ServerFlag.of(
                            "auth-token-ttl",
                            Section.AUTH,
                            Type.UNSIGNED,
                            "300",
                            "",
                            Support.SUPPORTED,
                            "Seconds that a simple token lives without being used.",
                            ""));

    private SecurityFlags() {}
}
