package io.quorate.backend.witnessfile;

import io.quorate.spi.plugin.Settings;
import io.quorate.spi.witness.WitnessStore;
import io.quorate.spi.witness.WitnessStoreProvider;

import java.io.File;
import java.net.URI;
import java.nio.file.Path;

/** The witness store for {@code file:///DIR}. It has no settings. */
public final class FileWitnessStoreProvider implements WitnessStoreProvider {
    @Override
    public String name() {
        return "file";
    }

    @Override
    public String description() {
        return "keeps the witness in a shared directory";
    }

    @Override
    public int spiMajor() {
        return SPI_MAJOR;
    }

    @Override
    public int spiMinor() {
        return SPI_MINOR;
    }

    @Override
    public void checkSettings(Settings settings) {
        settings.rejectUnknown();
    }

    @Override
    public WitnessStore open(URI url, Settings settings) {
        settings.rejectUnknown();
        if (url.getRawAuthority() != null) {
            throw new IllegalArgumentException(
                    "the witness URL %s has a host or a relative path; mount the share, and write file:// followed by an absolute path, such as file:///mnt/share/witness"
                            .formatted(url));
        }
        // Unlike Path.of, File accepts the slash before a drive letter.
        Path root = new File(url.getPath()).toPath();
        return new FileWitnessStore(root, new FileWitnessStore.Links() {});
    }
}
