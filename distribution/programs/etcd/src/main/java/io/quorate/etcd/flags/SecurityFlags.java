package io.quorate.etcd.flags;

import io.quorate.etcd.flags.ServerFlag.Section;
import io.quorate.etcd.flags.ServerFlag.Support;
import io.quorate.etcd.flags.ServerFlag.Type;

import java.util.List;

/** Flags for client and peer TLS, and for authentication. */
final class SecurityFlags {
    /** The flags, in the order of the help text. */
    static final List<ServerFlag> ALL =
            List.of(
                    ServerFlag.of(
                            "cert-file",
                            Section.SECURITY,
                            Type.STRING,
                            "",
                            "",
                            Support.SUPPORTED,
                            "Path of the TLS certificate for client connections.",
                            "PEM; reloaded on every handshake."),
                    ServerFlag.of(
                            "key-file",
                            Section.SECURITY,
                            Type.STRING,
                            "",
                            "",
                            Support.SUPPORTED,
                            "Path of the TLS private key for client connections.",
                            "Unencrypted PEM."),
                    ServerFlag.of(
                            "client-cert-auth",
                            Section.SECURITY,
                            Type.BOOL,
                            "false",
                            "",
                            Support.SUPPORTED,
                            "Require and verify client certificates.",
                            "--trusted-ca-file alone also requires them, but only this flag"
                                    + " authenticates a client without a token as the user in its"
                                    + " certificate's common name (CN)."),
                    ServerFlag.of(
                            "client-cert-file",
                            Section.SECURITY,
                            Type.STRING,
                            "",
                            "",
                            Support.NO_EFFECT,
                            "Path of the certificate that etcd uses to connect to its own client"
                                    + " port.",
                            "This server never connects to its own client port; the key pair is"
                                    + " only validated at start-up."),
                    ServerFlag.of(
                            "client-key-file",
                            Section.SECURITY,
                            Type.STRING,
                            "",
                            "",
                            Support.NO_EFFECT,
                            "Path of the private key that etcd uses to connect to its own client"
                                    + " port.",
                            "This server never connects to its own client port; the key pair is"
                                    + " only validated at start-up."),
                    ServerFlag.of(
                            "client-crl-file",
                            Section.SECURITY,
                            Type.STRING,
                            "",
                            "",
                            Support.SUPPORTED,
                            "Path of the certificate revocation list (CRL) for client"
                                    + " certificates.",
                            "DER or PEM; reloaded for every connection."),
                    ServerFlag.of(
                            "client-cert-allowed-hostname",
                            Section.SECURITY,
                            Type.COMMA_SEPARATED,
                            "",
                            "",
                            Support.SUPPORTED,
                            "Host names allowed in client certificates.",
                            ""),
                    ServerFlag.of(
                            "trusted-ca-file",
                            Section.SECURITY,
                            Type.STRING,
                            "",
                            "",
                            Support.SUPPORTED,
                            "Path of the CA certificates used to verify clients.",
                            "Reloaded for every connection."),
                    ServerFlag.of(
                            "auto-tls",
                            Section.SECURITY,
                            Type.BOOL,
                            "false",
                            "",
                            Support.SUPPORTED,
                            "Use a generated self-signed certificate for client connections.",
                            "It is stored in fixtures/client in the data directory and reused while"
                                    + " it exists."),
                    ServerFlag.of(
                            "peer-cert-file",
                            Section.SECURITY,
                            Type.STRING,
                            "",
                            "",
                            Support.SUPPORTED,
                            "Path of the TLS certificate for peer connections.",
                            "PEM; reloaded on every handshake. Also presented when connecting to"
                                    + " peers."),
                    ServerFlag.of(
                            "peer-key-file",
                            Section.SECURITY,
                            Type.STRING,
                            "",
                            "",
                            Support.SUPPORTED,
                            "Path of the TLS private key for peer connections.",
                            "Unencrypted PEM."),
                    ServerFlag.of(
                            "peer-client-cert-auth",
                            Section.SECURITY,
                            Type.BOOL,
                            "false",
                            "",
                            Support.SUPPORTED,
                            "Require and verify the certificates of connecting peers.",
                            "--peer-trusted-ca-file alone also requires them."),
                    ServerFlag.of(
                            "peer-client-cert-file",
                            Section.SECURITY,
                            Type.STRING,
                            "",
                            "",
                            Support.SUPPORTED,
                            "Path of the certificate presented when connecting to peers.",
                            ""),
                    ServerFlag.of(
                            "peer-client-key-file",
                            Section.SECURITY,
                            Type.STRING,
                            "",
                            "",
                            Support.SUPPORTED,
                            "Path of the private key used when connecting to peers.",
                            ""),
                    ServerFlag.of(
                            "peer-trusted-ca-file",
                            Section.SECURITY,
                            Type.STRING,
                            "",
                            "",
                            Support.SUPPORTED,
                            "Path of the CA certificates used to verify peers.",
                            "Reloaded for every connection."),
                    ServerFlag.of(
                            "peer-cert-allowed-cn",
                            Section.SECURITY,
                            Type.COMMA_SEPARATED,
                            "",
                            "",
                            Support.SUPPORTED,
                            "Common names (CN) allowed in peer certificates.",
                            "Cannot be combined with --peer-cert-allowed-hostname."),
                    ServerFlag.of(
                            "peer-cert-allowed-hostname",
                            Section.SECURITY,
                            Type.COMMA_SEPARATED,
                            "",
                            "",
                            Support.SUPPORTED,
                            "Host names allowed in peer certificates.",
                            ""),
                    ServerFlag.of(
                            "peer-auto-tls",
                            Section.SECURITY,
                            Type.BOOL,
                            "false",
                            "",
                            Support.SUPPORTED,
                            "Use a generated self-signed certificate for peer connections.",
                            "It is stored in fixtures/peer in the data directory. It encrypts"
                                    + " traffic but does not authenticate peers."),
                    ServerFlag.of(
                            "self-signed-cert-validity",
                            Section.SECURITY,
                            Type.UNSIGNED,
                            "1",
                            "",
                            Support.SUPPORTED,
                            "Validity of generated self-signed certificates, in years.",
                            "Only used with --auto-tls and --peer-auto-tls."),
                    ServerFlag.of(
                            "peer-crl-file",
                            Section.SECURITY,
                            Type.STRING,
                            "",
                            "",
                            Support.SUPPORTED,
                            "Path of the certificate revocation list (CRL) for peer certificates.",
                            "DER or PEM; reloaded for every connection."),
                    ServerFlag.of(
                            "cipher-suites",
                            Section.SECURITY,
                            Type.LIST,
                            "",
                            "",
                            Support.SUPPORTED,
                            "Allowed TLS 1.2 cipher suites, by their Go names. TLS 1.3 suites are"
                                    + " always enabled.",
                            "Suites that Go supports but Java disables are skipped with a"
                                    + " warning."),
                    ServerFlag.of(
                            "cors",
                            Section.SECURITY,
                            Type.ORIGINS,
                            "*",
                            "",
                            Support.SUPPORTED,
                            "Origins allowed to make cross-origin (CORS) requests, as"
                                    + " scheme://host:port.",
                            "If the flag is not set, other origins can only read the monitoring"
                                    + " endpoints; an explicit * allows all origins."),
                    ServerFlag.of(
                            "host-whitelist",
                            Section.SECURITY,
                            Type.COMMA_SEPARATED,
                            "*",
                            "",
                            Support.SUPPORTED,
                            "Host names allowed in the Host header of HTTP requests without TLS; *"
                                    + " allows all.",
                            ""),
                    ServerFlag.of(
                            "tls-min-version",
                            Section.SECURITY,
                            Type.STRING,
                            "TLS1.2",
                            "",
                            Support.SUPPORTED,
                            "Minimum TLS version: TLS1.2 or TLS1.3.",
                            ""),
                    ServerFlag.of(
                            "tls-max-version",
                            Section.SECURITY,
                            Type.STRING,
                            "",
                            "",
                            Support.SUPPORTED,
                            "Maximum TLS version; empty means the latest supported.",
                            ""),
                    ServerFlag.of(
                            "auth-token",
                            Section.AUTH,
                            Type.STRING,
                            "simple",
                            "",
                            Support.SUPPORTED,
                            "Type of authentication token: simple, or jwt followed by its options.",
                            ""),
                    ServerFlag.of(
                            "bcrypt-cost",
                            Section.AUTH,
                            Type.UNSIGNED,
                            "10",
                            "",
                            Support.SUPPORTED,
                            "Cost factor of bcrypt password hashes, from 4 to 31. Each increment"
                                    + " doubles the hashing time.",
                            ""),
                    ServerFlag.of(
                            "auth-token-ttl",
                            Section.AUTH,
                            Type.UNSIGNED,
                            "300",
                            "",
                            Support.SUPPORTED,
                            "Idle time after which a simple token expires, in seconds.",
                            ""));

    private SecurityFlags() {}
}
