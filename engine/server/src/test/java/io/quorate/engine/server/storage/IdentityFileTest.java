package io.quorate.engine.server.storage;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;

import com.google.protobuf.ByteString;

import io.quorate.spi.storage.StorageException;

import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Arrays;
import java.util.List;
import java.util.concurrent.CompletionException;

final class IdentityFileTest {
    /** A corrupt identity would make this member refuse healthy peers. */
    @Test
    void everyTruncationAndChangedByteIsDetected(@TempDir Path directory) throws IOException {
        var file = new IdentityFile(directory);
        assertEquals(ByteString.EMPTY, file.read());
        ByteString identity = ByteString.copyFromUtf8("identity");
        file.write(identity);
        assertEquals(identity, file.read());

        byte[] intact = Files.readAllBytes(directory.resolve("identity"));
        for (int i = 0; i < intact.length; i++) {
            byte[] changed = intact.clone();
            changed[i] = (byte) (changed[i] ^ 1);
            for (byte[] content : List.of(changed, Arrays.copyOf(intact, i))) {
                Files.write(directory.resolve("identity"), content);
                assertThrows(StorageException.CorruptionException.class, file::read);
            }
        }
    }

    @Test
    void probeNeedsANewFileAndLeavesNone(@TempDir Path directory) throws IOException {
        Path memberDir = Files.createDirectory(directory.resolve("member"));
        IdentityFile file = IdentityFile.timeline(memberDir);
        file.probe().join();
        // Fails unless the directory is empty.
        Files.delete(memberDir);
        assertThrows(CompletionException.class, file.probe()::join);
    }
}
