package io.quorate.etcdutl;

import io.quorate.api.http.server.ConfigException;
import io.quorate.cli.terminal.ExitException;
import io.quorate.engine.state.model.EtcdException;
import io.quorate.spi.storage.StorageException;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.AccessDeniedException;
import java.nio.file.FileSystemException;
import java.nio.file.NoSuchFileException;
import java.util.concurrent.CompletionException;

/** What goes wrong offline, as the messages and exit codes of the tool. */
final class OfflineErrors {
    private OfflineErrors() {}

    /** Work on files. */
    interface Task {
        void run() throws IOException;
    }

    /** Does the work; what is wrong with files, stores and requests ends the tool with code 1. */
    static void translate(Task task) {
        translate("stat", task);
    }

    /**
     * As {@link #translate(Task)}.
     *
     * @param syscall call of the system that etcd makes for the file, which names it when it fails
     */
    static void translate(String syscall, Task task) {
        try {
            task.run();
        } catch (IOException | UncheckedIOException e) {
            throw Etcdutl.failure(reason(e, syscall));
        } catch (EtcdException e) {
            throw Etcdutl.failure(e.error().message().replaceFirst("^etcdserver: ", ""));
        } catch (StorageException | ConfigException e) {
            throw Etcdutl.failure(e.getMessage());
        } catch (CompletionException e) {
            if (!(e.getCause() instanceof StorageException cause)) throw e;
            throw Etcdutl.failure(cause.getMessage());
        }
    }

    /** As {@link #translate(Task)}, with words around the message. */
    static void translate(String prefix, String suffix, Task task) {
        try {
            translate(task);
        } catch (ExitException e) {
            throw new ExitException(e.code(), prefix + e.getMessage() + suffix);
        }
    }

    private static String reason(Exception failure, String syscall) {
        return switch (failure) {
            case NoSuchFileException e ->
                    syscall + " " + e.getFile() + ": no such file or directory";
            case AccessDeniedException e -> "open " + e.getFile() + ": permission denied";
            case FileSystemException e when e.getReason() != null ->
                    e.getFile() + ": " + e.getReason();
            default -> failure.getMessage() == null ? failure.toString() : failure.getMessage();
        };
    }
}
