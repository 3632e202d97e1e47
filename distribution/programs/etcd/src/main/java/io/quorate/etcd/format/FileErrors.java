package io.quorate.etcd.format;

import java.io.FileNotFoundException;
import java.io.IOException;
import java.nio.file.AccessDeniedException;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;

/** Formats file system errors as Go's {@code os} package does. */
public final class FileErrors {
    private FileErrors() {}

    /** Returns a message such as {@code open /etc/x: no such file or directory}. */
    public static String describe(String operation, Path path, IOException failure) {
        return operation + " " + path + ": " + reason(path, failure);
    }

    private static String reason(Path path, IOException failure) {
        if (failure instanceof NoSuchFileException) return "no such file or directory";
        if (failure instanceof AccessDeniedException) return "permission denied";
        String message = String.valueOf(failure.getMessage());
        if (java.nio.file.Files.isDirectory(path)) return "is a directory";
        int parenthesisIndex = message.lastIndexOf('(');
        if (failure instanceof FileNotFoundException
                && parenthesisIndex > 0
                && message.endsWith(")")) {
            String reason = message.substring(parenthesisIndex + 1, message.length() - 1);
            return reason.substring(0, 1).toLowerCase(java.util.Locale.ROOT) + reason.substring(1);
        }
        return message;
    }
}
