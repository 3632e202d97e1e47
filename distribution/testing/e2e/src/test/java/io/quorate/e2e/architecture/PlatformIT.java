package io.quorate.e2e.architecture;

import static org.junit.jupiter.api.Assertions.assertEquals;

import org.junit.jupiter.api.Test;

import java.io.IOException;
import java.util.Set;

/** Guards against JDK APIs that fail on Windows. */
final class PlatformIT {
    @Test
    void posixAttributesAreUsedOnlyWhereWindowsIsHandledOrUnsupported() throws IOException {
        assertEquals(
                Set.of(
                        "api/common/Platform",
                        "spi/toolkit/NioFileIo",
                        // Only for root on Linux.
                        "engine/server/storage/PathResolver",
                        // Programs whose launchers need a POSIX shell.
                        "packager/FileTrees",
                        "packager/TarArchive",
                        "plugins/PluginDirectory"),
                NetworkApiIT.classesReferencing(
                        "java/nio/file/(.*Posix.*|Files\\.[gs]etAttribute|.*\\.(fileKey|supportedFileAttributeViews))"),
                "use Platform, or NioFileIo in a plugin");
    }
}
