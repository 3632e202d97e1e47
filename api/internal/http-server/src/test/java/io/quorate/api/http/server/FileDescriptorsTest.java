package io.quorate.api.http.server;

import static org.junit.jupiter.api.Assertions.assertEquals;

import org.junit.jupiter.api.Test;

class FileDescriptorsTest {
    @Test
    void clientsGetThreeQuartersOfAModerateLimit() {
        assertEquals(2250, FileDescriptors.connectionsPerListener(3000, 1));
        assertEquals(1125, FileDescriptors.connectionsPerListener(3000, 2));
    }

    @Test
    void reserveIsBoundedAtBothEnds() {
        assertEquals(106, FileDescriptors.connectionsPerListener(256, 1));
        assertEquals(512, FileDescriptors.connectionsPerListener(1024, 1));
        assertEquals(65_536 - 2048, FileDescriptors.connectionsPerListener(65_536, 1));
    }
}
