package io.quorate.server.config;

import io.quorate.engine.settings.Setting;
import io.quorate.engine.settings.SettingCatalog;
import io.quorate.spi.plugin.ClosestMatch;

import java.util.Collection;
import java.util.List;
import java.util.Locale;
import java.util.Optional;

/**
 * Identifies the setting behind a name that is not valid where it stands. The setting's declaration
 * then decides whether that matters.
 */
final class SettingNames {
    /** One changed letter turns a shorter name into another word, such as cors into cores. */
    private static final int MIN_LENGTH_FOR_TYPO = 8;

    private static final List<String> NAMES =
            SettingCatalog.ACCEPTED.stream().map(Setting::name).toList();

    private SettingNames() {}

    /** Returns the setting that etcd used to call by this name. */
    static Optional<Setting<?>> byFormerName(String name) {
        return SettingCatalog.ALL.stream()
                .filter(setting -> setting.formerNames().containsKey(name))
                .findFirst();
    }

    /** Returns the setting with this former name, or with a {@linkplain #respell variant} of it. */
    static Optional<Setting<?>> identify(String name) {
        return byFormerName(name.toLowerCase(Locale.ROOT).replace('_', '-'))
                .or(() -> respell(name, NAMES).map(SettingCatalog::get));
    }

    /**
     * Returns the valid name that differs only in case and separators, or else by one mistyped
     * letter. Names that are merely similar, such as those of other programs, do not match.
     */
    static Optional<String> respell(String name, Collection<String> validNames) {
        String letters = letters(name);
        return validNames.stream()
                .filter(valid -> letters(valid).equals(letters))
                .findFirst()
                .or(() -> validNames.stream().filter(valid -> isTypo(letters, valid)).findFirst());
    }

    private static boolean isTypo(String letters, String valid) {
        return valid.length() >= MIN_LENGTH_FOR_TYPO
                && Math.abs(letters.length() - letters(valid).length()) <= 1
                && ClosestMatch.editDistance(letters, letters(valid)) == 1;
    }

    private static String letters(String name) {
        return name.toLowerCase(Locale.ROOT).replace("-", "").replace("_", "");
    }
}
