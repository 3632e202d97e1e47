package io.quorate.engine.state.membership;

import io.quorate.engine.state.command.Command;
import io.quorate.engine.state.command.RequestValidator;
import io.quorate.engine.state.model.DowngradeInfo;
import io.quorate.engine.state.schema.Keyspaces;
import io.quorate.engine.state.schema.MetaStore;
import io.quorate.spi.storage.ReadView;
import io.quorate.spi.storage.WriteBatch;

import java.nio.charset.StandardCharsets;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/** The persisted downgrade state. The apply thread writes, and any thread reads. */
public final class DowngradeState {
    private static final byte[] KEY = MetaStore.key("downgrade");
    private static final Pattern TARGET_VERSION_PATTERN =
            Pattern.compile("\"target-version\":\"([0-9.]*)\"");
    private static final Pattern ENABLED_PATTERN = Pattern.compile("\"enabled\":true");

    private volatile DowngradeInfo info;

    public DowngradeState(ReadView view) {
        byte[] record = view.get(Keyspaces.CLUSTER, KEY);
        info =
                record == null
                        ? DowngradeInfo.NONE
                        : parse(new String(record, StandardCharsets.UTF_8));
    }

    public DowngradeInfo info() {
        return info;
    }

    public void apply(Command.Downgrade command, WriteBatch batch) {
        if (command.info().enabled()) RequestValidator.checkVersion(command.info().targetVersion());
        info =
                command.info().enabled()
                        ? new DowngradeInfo(true, command.info().targetVersion())
                        : DowngradeInfo.NONE;
        String json =
                "{\"target-version\":\"%s\",\"enabled\":%b}"
                        .formatted(info.targetVersion(), info.enabled());
        batch.put(Keyspaces.CLUSTER, KEY, json.getBytes(StandardCharsets.UTF_8));
    }

    private static DowngradeInfo parse(String json) {
        Matcher target = TARGET_VERSION_PATTERN.matcher(json);
        if (!ENABLED_PATTERN.matcher(json).find() || !target.find()) return DowngradeInfo.NONE;
        return new DowngradeInfo(true, target.group(1));
    }
}
