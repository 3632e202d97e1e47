package com.example.service;

import io.quorate.spi.admission.AdmissionController;
import io.quorate.spi.admission.AdmissionProvider;
import io.quorate.spi.admission.Verdict;
import io.quorate.spi.admission.Write;
import io.quorate.spi.plugin.Settings;

/** The application's provider, which the member finds through {@code META-INF/services}. */
public final class SettingSizeLimit implements AdmissionProvider {
    @Override
    public String name() {
        return "setting-size";
    }

    @Override
    public String description() {
        return "Limits values to 1 KiB";
    }

    @Override
    public int spiMajor() {
        return SPI_MAJOR;
    }

    @Override
    public AdmissionController open(Settings settings) {
        return request ->
                request.writes().stream().anyMatch(SettingSizeLimit::isTooLarge)
                        ? Verdict.reject("a setting is limited to 1 KiB")
                        : Verdict.accept();
    }

    private static boolean isTooLarge(Write write) {
        return write.value().remaining() > 1024;
    }
}
