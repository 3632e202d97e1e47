package io.quorate.e2e.fault;

import io.quorate.e2e.framework.Binaries;
import io.quorate.e2e.framework.Members;

import org.junit.jupiter.api.Assumptions;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/**
 * Runs {@link FullDiskScenario} on each persistent storage plugin. Skipped if mounting is not
 * permitted.
 */
@Tag("ci")
final class FullDiskIT {
    @RegisterExtension final Members members = Members.perTest();

    @ParameterizedTest
    @ValueSource(strings = {"file", "xodus"})
    @Tag("EX-11")
    @Tag("T22")
    void fullDiskRejectsWritesAndLosesNoData(String plugin) {
        boolean ran = FullDiskScenario.runScenario(members, Binaries.quorate(), plugin, plugin);
        Assumptions.assumeTrue(ran, "mounting is not allowed");
    }
}
