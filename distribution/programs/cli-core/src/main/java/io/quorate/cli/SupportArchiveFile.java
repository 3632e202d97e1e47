package io.quorate.cli;

import io.quorate.api.common.DurableFiles;
import io.quorate.api.common.FileErrors;
import io.quorate.api.common.Latin1Strings;
import io.quorate.cli.terminal.ExitException;

import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.zip.ZipInputStream;

/** The file that the {@code support-archive} command of either tool writes. */
public final class SupportArchiveFile {
    /** The name and the argument of the command. */
    public static final String USE = "support-archive <file.zip>";

    private static final int MAX_SUMMARY_BYTES = 1 << 20;

    private final Invocation invocation;
    private final String name;
    private final Path path;

    /**
     * Checks the command's argument.
     *
     * @throws ExitException if it is missing, or names an existing file
     */
    public SupportArchiveFile(Invocation invocation) {
        this.invocation = invocation;
        name =
                invocation.requireArgument(
                        "support-archive expects one argument, such as support.zip");
        path = Path.of(Latin1Strings.decodeUtf8(name));
        if (Files.exists(path)) {
            throw ExitException.badArguments(name + " exists; choose another name, or delete it");
        }
    }

    /** Writes the file, for its owner only, and prints the summary that is its first entry. */
    public void write(byte[] zip) {
        try (var in = new ZipInputStream(new ByteArrayInputStream(zip))) {
            DurableFiles.write(path, zip);
            in.getNextEntry();
            invocation.terminal().print(in.readNBytes(MAX_SUMMARY_BYTES));
            invocation.terminal().println("Saved as " + name);
        } catch (IOException e) {
            throw new ExitException(
                    ExitException.ERROR,
                    "cannot write " + name + ": " + Latin1Strings.encodeUtf8(FileErrors.reason(e)));
        }
    }
}
