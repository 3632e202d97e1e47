package io.quorate.engine.server.storage;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertNotEquals;
import static org.junit.jupiter.api.Assertions.assertNotNull;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.quorate.api.common.ConfigException;
import io.quorate.engine.server.LiveMember;

import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.Arguments;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.MethodSource;
import org.junit.jupiter.params.provider.ValueSource;

import java.io.IOException;
import java.io.InputStream;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Set;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import java.util.zip.ZipEntry;
import java.util.zip.ZipInputStream;

/**
 * Opens a data directory of every format version. Add the fixtures of a new version with {@code
 * src/test/sh/make-format-fixture.sh}, and never regenerate those of an old one.
 */
@Timeout(120)
class DataDirectoryFormatTest {
    private static final int OLDEST_FORMAT = 2;

    @TempDir Path directory;

    static Stream<Arguments> fixtures() {
        return IntStream.rangeClosed(OLDEST_FORMAT, MemberDescriptor.FORMAT)
                .boxed()
                .flatMap(format ->
                        Stream.of("file", "xodus").map(name -> Arguments.of(format, name)));
    }

    @ParameterizedTest
    @MethodSource("fixtures")
    void directoryOfEachFormatOpensAndIsUpgraded(int format, String plugin) throws Exception {
        MemberLayout layout = unpack(format, plugin);
        assertEquals(plugin, MemberDescriptor.recordedFlags(layout).get("storage-log"));
        assertEquals(plugin, MemberDescriptor.recordedFlags(layout).get("storage-state"));
        try (LiveMember member = new LiveMember(directory, plugin)) {
            assertEquals("2", member.get("in-state"));
            assertEquals("3", member.get("in-log"));
            assertEquals("", member.get("deleted"));
            assertNotEquals(0, member.getKeyValue("leased").getLease());
            assertEquals(
                    Files.readString(directory.resolve("hash")).strip(),
                    Integer.toUnsignedString(member.hashKv()));
        }
        assertEquals(
                "" + MemberDescriptor.FORMAT, MemberDescriptor.readFields(layout).get("format"));
        assertTrue(Files.exists(layout.walDir().resolve(EtcdGuard.NAME)));
        assertTrue(Files.isDirectory(layout.snapDir().resolve(EtcdGuard.SNAP_NAME)));
    }

    @ParameterizedTest
    @CsvSource({
        "format=999, 'has data directory format 999, but this release supports formats up to'",
        "format=x, is corrupt",
        "format=2, is corrupt",
        "'', is corrupt"
    })
    void unusableDescriptorIsRejectedByServerAndTools(String content, String expected)
            throws IOException {
        MemberLayout layout = unpackWithoutGuard();
        Files.writeString(layout.descriptorFile(), content);
        assertRejected(expected);
        assertThrows(ConfigException.class, () -> DataDirectory.requireQuorateFormat(directory));
        assertEquals(content, Files.readString(layout.descriptorFile()));
        assertFalse(Files.exists(layout.walDir()));
    }

    /** etcd starts as an empty member on a directory whose guard has been removed. */
    @Test
    void directoryWithDataOfBothProgramsIsRejectedUntilOneIsMoved() throws Exception {
        Path walDir = Files.createDirectory(unpackWithoutGuard().walDir());
        Path segment = Files.createFile(walDir.resolve("0000000000000000-0000000000000000.wal"));
        assertRejected("holds data of both Quorate and etcd");
        Files.delete(segment);
        try (LiveMember member = new LiveMember(directory, "file")) {
            assertEquals("3", member.get("in-log"));
        }
    }

    @ParameterizedTest
    @ValueSource(strings = {"descriptor", "snap/db", "state/data"})
    void memberDirectoryIsRejectedAsDataDirectory(String file) throws IOException {
        Path memberDir = MemberLayout.of(directory).memberDir();
        Files.createDirectories(memberDir.resolve("snap"));
        Files.createDirectories(memberDir.resolve(file).getParent());
        Files.createFile(memberDir.resolve(file));
        Set<String> names = DataDirectory.listNames(memberDir);

        var e =
                assertThrows(
                        ConfigException.class, () -> new LiveMember(memberDir, "file").close());
        assertTrue(e.getMessage().endsWith("use --data-dir=" + directory), e::toString);
        assertEquals(names, DataDirectory.listNames(memberDir));

        Path copy = Files.move(memberDir, directory.resolve("copy"));
        e = assertThrows(ConfigException.class, () -> new LiveMember(copy, "file").close());
        assertTrue(e.getMessage().endsWith("move its files to " + copy + "/member"), e::toString);
    }

    @ParameterizedTest
    @ValueSource(strings = {"descriptor", "snap/db", "state/data", "wal/segment"})
    void parentOfADataDirectoryIsRejectedUnlessItHasItsOwnMember(String file) throws Exception {
        Path nested = directory.resolve("default");
        Path memberDir = MemberLayout.of(nested).memberDir();
        Files.createDirectories(memberDir.resolve("snap"));
        Files.createDirectories(memberDir.resolve(file).getParent());
        Files.createFile(memberDir.resolve(file));

        assertRejected("ETCD_DATA_DIR to " + nested);
        assertEquals(Set.of("default"), DataDirectory.listNames(directory));
        Files.createDirectory(MemberLayout.of(directory).memberDir());
        assertRejected("ETCD_DATA_DIR to " + nested);

        // Runbooks for etcd rename the member directory in order to start without it.
        Path renamed = Files.move(memberDir, directory.resolve("member.old"));
        new LiveMember(directory, "file").close();
        Files.move(renamed, memberDir);
        new LiveMember(directory, "file").close();
    }

    private void assertRejected(String expected) {
        String message =
                assertThrows(ConfigException.class, () -> new LiveMember(directory, "file").close())
                        .getMessage();
        assertTrue(message.contains(expected), message);
    }

    private MemberLayout unpackWithoutGuard() throws IOException {
        MemberLayout layout = unpack(MemberDescriptor.FORMAT, "file");
        Files.move(layout.walDir(), directory.resolve("moved-guard"));
        return layout;
    }

    private MemberLayout unpack(int format, String plugin) throws IOException {
        String name = "format-%d-%s.zip".formatted(format, plugin);
        InputStream resource = DataDirectoryFormatTest.class.getResourceAsStream("/" + name);
        assertNotNull(resource, name);
        try (var zip = new ZipInputStream(resource, StandardCharsets.UTF_8)) {
            for (ZipEntry entry; (entry = zip.getNextEntry()) != null; ) {
                Path path = directory.resolve(entry.getName());
                if (entry.isDirectory()) Files.createDirectories(path);
                else Files.copy(zip, path);
            }
        }
        return MemberLayout.of(directory);
    }
}
