package io.quorate.etcd.flags;

import io.quorate.etcd.flags.ServerFlag.Section;
import io.quorate.etcd.flags.ServerFlag.Support;
import io.quorate.etcd.flags.ServerFlag.Type;

import java.util.List;

/** Flags for authentication plugins. etcd has no equivalents. */
final class ExternalAuthFlags {
    /** The flags, in the order of the help text. */
    static final List<ServerFlag> ALL =
            List.of(
                    ServerFlag.of(
                            "authentication-plugin",
                            Section.EXTERNAL_AUTH,
                            Type.LIST,
                            "",
                            "",
                            Support.SUPPORTED,
                            "Comma-separated names of the plugins that authenticate users without a"
                                    + " local account, in the order in which they are asked.",
                            "Cannot be used with --transport=rafthttp."),
                    ServerFlag.of(
                            "authentication-setting",
                            Section.EXTERNAL_AUTH,
                            Type.SETTINGS,
                            "",
                            "",
                            Support.SUPPORTED,
                            "Setting of an authentication plugin, for example"
                                    + " ldap.user-attribute=uid. Can be repeated.",
                            "In the configuration file, use a map from plugin name to a map of"
                                    + " settings."),
                    ServerFlag.of(
                            "authentication-timeout",
                            Section.EXTERNAL_AUTH,
                            Type.DURATION,
                            "5s",
                            "",
                            Support.SUPPORTED,
                            "Time after which a request is denied if an authentication plugin has"
                                    + " not responded.",
                            ""),
                    ServerFlag.of(
                            "authentication-session-ttl",
                            Section.EXTERNAL_AUTH,
                            Type.DURATION,
                            "15m0s",
                            "",
                            Support.SUPPORTED,
                            "Time after which the credentials of an external user are verified"
                                    + " again, even if the session is in use.",
                            "Limits how long a change in the identity provider can go unnoticed."));

    private ExternalAuthFlags() {}
}
