package io.quorate.server.config;

import static io.quorate.engine.settings.MemberSettings.CONFIG_FILE;
import static io.quorate.engine.settings.MemberSettings.DATA_DIR;
import static io.quorate.engine.settings.MemberSettings.WAL_DIR;

import io.quorate.engine.server.config.DiscoverySelection;
import io.quorate.engine.settings.Setting;
import io.quorate.engine.settings.SettingCatalog;

import java.util.List;
import java.util.Locale;
import java.util.Set;
import java.util.regex.Pattern;

/**
 * Identifies the settings that must never be ignored: those for security, for the place of the data
 * and of its backup, for finding the other members, and the file that holds them. Without one, a
 * member would seem to work, but be unprotected, empty, or a single-member cluster.
 */
final class CriticalSettings {
    /** The alternative ways to find the other members. */
    static final List<Setting<?>> PEER_SOURCES = DiscoverySelection.selectingFlags();

    private static final Set<Setting<?>> PATHS = Set.of(CONFIG_FILE, DATA_DIR, WAL_DIR);
    private static final Pattern SECURITY_TERM =
            Pattern.compile(
                    "\\b(m?tls|ssl|(ca)?cert(ificate)?s?|ca|crl|san|auth|authenticat\\w*|ciphers?"
                            + "|encrypt\\w*|crypto|decorator|secret|passw(or)?d|backup-url|passphrase|credentials"
                            + "|(in)?secur\\w*|audit|key-?file|discovery-(key|user))\\b");
    private static final Pattern WORD_BOUNDARY = Pattern.compile("_|(?<=[a-z])(?=[A-Z])");

    private CriticalSettings() {}

    static boolean contains(Setting<?> setting) {
        return PATHS.contains(setting) || PEER_SOURCES.contains(setting) || isSecurity(setting);
    }

    static boolean isSecurity(Setting<?> setting) {
        return SettingCatalog.SECURITY.contains(setting) || hasSecurityTerm(setting.name());
    }

    /** Tests a name that the catalog need not know, such as a plugin's setting or a wrong key. */
    static boolean hasSecurityTerm(String name) {
        return SECURITY_TERM.matcher(toFlagStyle(name)).find();
    }

    /** Converts a name in snake case or camel case to lower case with dashes. */
    static String toFlagStyle(String name) {
        return WORD_BOUNDARY.matcher(name).replaceAll("-").toLowerCase(Locale.ROOT);
    }
}
