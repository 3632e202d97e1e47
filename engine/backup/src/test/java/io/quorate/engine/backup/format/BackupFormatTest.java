package io.quorate.engine.backup.format;

import static org.junit.jupiter.api.Assertions.assertArrayEquals;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import static java.nio.charset.StandardCharsets.ISO_8859_1;

import io.quorate.engine.backup.capture.MapStore;
import io.quorate.engine.backup.capture.MaskingDecorator;
import io.quorate.engine.backup.catalog.BackupPosition;
import io.quorate.engine.backup.catalog.Catalog;
import io.quorate.engine.backup.catalog.Generation;
import io.quorate.engine.backup.catalog.History;
import io.quorate.engine.backup.catalog.LogDirectory;
import io.quorate.engine.backup.catalog.ManifestName;
import io.quorate.engine.backup.catalog.SegmentName;
import io.quorate.engine.backup.catalog.WriterId;
import io.quorate.engine.node.codec.CommandCodec;
import io.quorate.engine.state.command.AuthCommand;
import io.quorate.engine.state.command.Command;
import io.quorate.engine.state.model.Caller;
import io.quorate.spi.backup.BackupStore;
import io.quorate.spi.storage.BackupDecorator;
import io.quorate.spi.storage.LogEntry;
import io.quorate.spi.storage.LogPosition;
import io.quorate.spi.storage.StorageException;

import org.junit.jupiter.api.Test;

import java.io.IOException;
import java.nio.ByteBuffer;
import java.time.Instant;
import java.util.Arrays;
import java.util.HexFormat;
import java.util.List;
import java.util.Optional;
import java.util.SplittableRandom;

class BackupFormatTest {
    private static final Instant TIME = Instant.parse("2026-01-01T00:00:00Z");
    private static final WriterId WRITER = new WriterId(-2, 3);
    private static final String TOKEN = "abcdefghIJKLMNOP";

    static final Manifest MANIFEST = new Manifest(new LogPosition(7, 2), 99, 4);
    static final Segment SEGMENT =
            new Segment(
                    MANIFEST.point(),
                    List.of(entry(8, "secret"), entry(9, ""), entry(10, "abababababababababab")),
                    List.of(
                            new TimeMark(8, TIME.plusNanos(1000)),
                            new TimeMark(10, TIME.plusSeconds(1))));

    private final MapStore store = new MapStore();
    private final BackupReader reader = new BackupReader(store, Optional.empty());
    private final SegmentName name = segmentName(false);

    private static LogEntry entry(long index, String data) {
        return new LogEntry(index, 2, 0, data.getBytes(ISO_8859_1));
    }

    private static SegmentName segmentName(boolean encrypted) {
        var generation =
                new Generation(
                        new History(TIME, -1, 0xab, encrypted),
                        new BackupPosition(7, 5, TIME, 11, WRITER),
                        Generation.Origin.FIRST);
        return new SegmentName(
                new LogDirectory(generation, 8),
                8,
                new BackupPosition(10, 7, TIME.plusSeconds(1), 13, WRITER));
    }

    private byte[] writeSegment() throws IOException {
        new BackupWriter(store, Optional.empty()).writeSegment(name, SEGMENT);
        return store.objects.get(name.path());
    }

    private void assertCorrupt(byte[] object) {
        store.objects.put(name.path(), object);
        var error = assertThrows(CorruptObjectException.class, () -> reader.readSegment(name));
        assertEquals(name.path(), error.objectName());
    }

    /** The fixture must never be regenerated. Each line has a name and its content. */
    @Test
    void readsFormatVersion1() throws IOException {
        try (var fixture = BackupFormatTest.class.getResourceAsStream("version-1.txt")) {
            for (String line : new String(fixture.readAllBytes(), ISO_8859_1).lines().toList()) {
                int space = line.indexOf(' ');
                store.put(
                        line.substring(0, space),
                        HexFormat.of().parseHex(line.substring(space + 1)));
            }
        }
        store.put("unrelated/file", new byte[1]);
        var catalog = new Catalog(store);
        Generation generation = name.generation();
        assertEquals(List.of(generation.history()), catalog.histories());
        assertEquals(List.of(generation), catalog.generations(generation.history()));
        assertTrue(catalog.contents(generation).started());
        ManifestName manifest = catalog.contents(generation).manifest().orElseThrow();
        assertEquals(MANIFEST, reader.readManifest(manifest));
        assertArrayEquals(new byte[] {1, 2, 3, 4}, reader.readPart(generation, 0));
        assertEquals(name, catalog.segments(generation).getFirst().name());
        assertArrayEquals(SEGMENT.encode(), reader.readSegment(name).encode());
        assertEquals(new LogPoint(10, 0xdc19dc94224ac443L), SEGMENT.end());
    }

    @Test
    void everyFlippedByteAndTruncationIsDetected() throws IOException {
        byte[] object = writeSegment();
        for (int i = 0; i < object.length; i++) {
            byte[] flipped = object.clone();
            flipped[i] ^= 1;
            assertCorrupt(flipped);
            assertCorrupt(Arrays.copyOf(object, i));
        }
    }

    @Test
    void objectIsInvalidUnderAnotherName() {
        byte[] content = SEGMENT.encode();
        assertCorrupt(ObjectCodec.encode("other/name", content, content.length, Optional.empty()));
    }

    @Test
    void laterFormatIsNotReportedAsCorruption() throws IOException {
        byte[] object = writeSegment();
        object[Integer.BYTES] = 3;
        ByteBuffer.wrap(object)
                .putInt(object.length - Integer.BYTES, ObjectCodec.checksum(name.path(), object));
        assertThrows(
                StorageException.IncompatibleFormatException.class, () -> reader.readSegment(name));
    }

    @Test
    void encryptedHistoryNeedsTheDecoratorAndAcceptsNoPlaintext() throws IOException {
        Optional<BackupDecorator> decorator = Optional.of(new MaskingDecorator());
        SegmentName encrypted = segmentName(true);
        assertThrows(
                IllegalArgumentException.class,
                () -> new BackupWriter(store, Optional.empty()).writeSegment(encrypted, SEGMENT));
        new BackupWriter(store, decorator).writeSegment(encrypted, SEGMENT);
        assertFalse(new String(store.objects.get(encrypted.path()), ISO_8859_1).contains("secret"));
        assertTrue(new String(writeSegment(), ISO_8859_1).contains("secret"));
        assertArrayEquals(
                SEGMENT.encode(),
                new BackupReader(store, decorator).readSegment(encrypted).encode());
        assertThrows(
                StorageException.IncompatibleFormatException.class,
                () -> reader.readSegment(encrypted));
    }

    @Test
    void largestIncompressibleContentFitsAnObject() {
        byte[] content = new byte[BackupWriter.MAX_CONTENT_BYTES];
        new SplittableRandom(1).nextBytes(content);
        int length = ObjectCodec.encode("a", content, content.length, Optional.empty()).length;
        assertTrue(length + BackupDecorator.MAX_OVERHEAD_BYTES <= BackupStore.MAX_OBJECT_BYTES);
    }

    @Test
    void segmentContinuesOnlyItsOwnLog() {
        LogPoint start = MANIFEST.point();
        assertTrue(SEGMENT.continues(start));
        assertTrue(SEGMENT.continues(start.advance(List.of(entry(8, "secret"), entry(9, "")))));
        assertFalse(SEGMENT.continues(start.advance(List.of(entry(8, "cloned"), entry(9, "")))));
        assertFalse(SEGMENT.continues(new LogPoint(7, 101)));
        assertFalse(SEGMENT.continues(new LogPoint(6, start.digest())));
    }

    @Test
    void entriesCountFromTheirTimeMark() {
        assertEquals(7, SEGMENT.lastIndexAt(TIME));
        assertEquals(8, SEGMENT.lastIndexAt(TIME.plusMillis(999)));
        assertEquals(10, SEGMENT.lastIndexAt(TIME.plusSeconds(1)));
    }

    private static LogEntry request(Command command) {
        return new LogEntry(10, 2, 0, CommandCodec.encode(1, command, Caller.ANONYMOUS));
    }

    private static Segment endingIn(Command command) {
        return new Segment(
                SEGMENT.previous(),
                List.of(entry(8, "a"), entry(9, ""), request(command)),
                SEGMENT.marks());
    }

    @Test
    void loginLosesItsTokenButKeepsItsLinks() throws IOException {
        for (Command login :
                List.of(
                        new AuthCommand.Authenticate("root", TOKEN),
                        new AuthCommand.ExternalLogin("alice", List.of("root"), 1, TOKEN))) {
            Segment original = endingIn(login);
            new BackupWriter(store, Optional.empty()).writeSegment(name, original);

            Segment stored = reader.readSegment(name);
            LogEntry redacted = stored.entries().getLast();
            LogEntry logged = request(login);
            assertFalse(new String(stored.encode(), ISO_8859_1).contains(TOKEN));
            assertEquals(2, store.objects.get(name.path())[Integer.BYTES]);
            assertEquals(
                    login.getClass(),
                    CommandCodec.decode(redacted.data()).requireCommand().getClass());
            // What a member that writes format 1 computes from its own log.
            assertEquals(LogPoint.hash(logged, logged.data()), stored.end().digest());
            assertEquals(LogPoint.fingerprint(logged), LogPoint.fingerprint(redacted));
            assertArrayEquals(redacted.data(), TokenRedaction.redact(redacted).data());
            // The member's log shares this array.
            assertArrayEquals(logged.data(), original.entries().getLast().data());
        }
    }

    @Test
    void segmentWithoutATokenIsUnchangedAndHasFormatVersion1() throws IOException {
        byte[] lookalike = request(new AuthCommand.Authenticate("root", TOKEN)).data();
        for (Command command :
                List.of(
                        new AuthCommand.Authenticate("with-a-jwt", ""),
                        new Command.Put(lookalike, lookalike, 0))) {
            new BackupWriter(store, Optional.empty()).writeSegment(name, endingIn(command));

            assertArrayEquals(endingIn(command).encode(), reader.readSegment(name).encode());
            assertEquals(1, store.objects.get(name.path())[Integer.BYTES]);
        }
    }

    @Test
    void truncatedLoginIsLeftAlone() {
        byte[] login = request(new AuthCommand.Authenticate("root", TOKEN)).data();
        for (int length = 0; length < login.length; length++) {
            var entry = new LogEntry(10, 2, 0, Arrays.copyOf(login, length));
            assertArrayEquals(entry.data(), TokenRedaction.redact(entry).data());
        }
    }
}
