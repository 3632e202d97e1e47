package io.quorate.engine.settings;

import io.quorate.api.common.ConfigException;
import io.quorate.api.common.GoDurations;
import io.quorate.api.common.GoFormat;
import io.quorate.api.common.IpLiteral;
import io.quorate.api.common.MemberUrl;
import io.quorate.engine.settings.Setting.Builder;

import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.stream.Stream;

/**
 * A heading of the help text, and its settings in the order of their declaration. Each factory
 * method starts a declaration. Immutable once the class that declares the settings is initialized.
 */
public final class Section {
    private final String title;
    private final List<Setting<?>> settings = new ArrayList<>();

    Section(String title) {
        this.title = title;
    }

    public String title() {
        return title;
    }

    public List<Setting<?>> settings() {
        return List.copyOf(settings);
    }

    /** Declares a setting whose value is its text. */
    Builder<String> text(String name, SettingType type, String defaultValue) {
        return new Builder<>(
                settings::add, name, type, defaultValue, (texts, _) -> String.join(",", texts));
    }

    Builder<String> string(String name, String defaultValue) {
        return text(name, SettingType.STRING, defaultValue);
    }

    Builder<Boolean> bool(String name, boolean defaultValue) {
        return text(name, SettingType.BOOL, String.valueOf(defaultValue)).map(GoFormat::parseBool);
    }

    Builder<Long> number(String name, SettingType type, long defaultValue) {
        return text(name, type, String.valueOf(defaultValue))
                .map(text -> GoFormat.parseInt(text, 0));
    }

    /** Declares a number that etcd accepts up to 64 bits, but that must fit an {@code int}. */
    Builder<Integer> smallNumber(String name, SettingType type, int defaultValue) {
        return number(name, type, defaultValue)
                .map(number -> {
                    if (number <= Integer.MAX_VALUE) return number.intValue();
                    throw new ConfigException(
                            "--" + name + " must be at most " + Integer.MAX_VALUE);
                });
    }

    /** Declares a number of bytes. */
    Builder<Long> size(String name, String defaultValue) {
        return text(name, SettingType.SIZE, defaultValue).map(MemorySizes::parse);
    }

    Builder<Duration> duration(String name, String defaultValue) {
        return text(name, SettingType.DURATION, defaultValue)
                .map(text -> text.isEmpty() ? Duration.ZERO : GoDurations.parse(text));
    }

    /** Declares a path, which is empty by default. */
    Builder<Optional<Path>> path(String name) {
        return string(name, "")
                .map(text -> {
                    if (text.indexOf('\0') >= 0) {
                        throw new ConfigException("--" + name + " contains a NUL character");
                    }
                    if (!text.equals(text.strip())) {
                        throw new ConfigException(
                                "--" + name + " begins or ends with white space; remove it");
                    }
                    return text.isEmpty() ? Optional.empty() : Optional.of(Path.of(text));
                });
    }

    /** Declares sorted URLs without duplicates. An empty value selects the default. */
    Builder<List<MemberUrl>> urls(String name, String defaultValue) {
        return text(name, SettingType.URLS, defaultValue)
                .map(text -> MemberUrl.parseList(text.isEmpty() ? defaultValue : text));
    }

    /** Like {@link #urls}, for a list that can be {@value SettingType#NO_URLS}. */
    Builder<List<MemberUrl>> optionalUrls(String name, String defaultValue) {
        return text(name, SettingType.OPTIONAL_URLS, defaultValue)
                .map(text -> text.isEmpty() ? defaultValue : text)
                .map(text -> MemberUrl.parseList(text.equals(SettingType.NO_URLS) ? "" : text));
    }

    /** Declares URLs to bind. Host names are rejected, because their address may change. */
    Builder<List<MemberUrl>> listenUrls(String name, String defaultValue) {
        return urls(name, defaultValue).check((urls, _) -> urls.forEach(Section::requireBindable));
    }

    static void requireBindable(MemberUrl url) {
        if (url.isUnixSocket()
                || url.host().equals("localhost")
                || IpLiteral.parse(IpLiteral.withoutZone(url.host())).isPresent()) {
            return;
        }
        throw new ConfigException("expected IP in URL for binding (" + url.text() + ")");
    }

    /** Declares comma-separated elements. Duplicates are dropped. */
    Builder<List<String>> list(String name, SettingType type, String defaultValue) {
        return text(name, type, defaultValue)
                .map(text ->
                        text.isEmpty()
                                ? List.of()
                                : Stream.of(text.split(",")).distinct().toList());
    }

    /**
     * Declares the settings of plugins, which a repeatable flag gives as {@code plugin.key=value}.
     */
    Builder<PluginOptions> pluginOptions(String name) {
        return new Builder<>(
                        settings::add,
                        name,
                        SettingType.SETTINGS,
                        "",
                        (texts, _) -> PluginOptions.parse(name, texts))
                .trait(Setting.Trait.APPLIES_BESIDE_FILE);
    }
}
