package io.quorate.etcdutl;

import io.quorate.api.common.ConfigException;
import io.quorate.api.common.Latin1Strings;
import io.quorate.cli.terminal.ExitException;
import io.quorate.engine.state.model.EtcdException;
import io.quorate.spi.storage.StorageException;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.AccessDeniedException;
import java.nio.file.FileSystemException;
import java.nio.file.NoSuchFileException;
import java.util.concurrent.CompletionException;

/** Translates the exceptions of offline operations to etcdutl's messages and exit codes. */
final class OfflineErrors {
    private OfflineErrors() {}

    /** An operation on files. */
    interface Task {
        void run() throws IOException;
    }

    /** An operation on files that has a result. */
    interface Call<T> {
        T call() throws IOException;
    }

    /** Runs a task. I/O, storage, configuration and request errors exit with code 1. */
    static void runAndTranslate(Task task) {
        runAndTranslate("stat", task);
    }

    /**
     * Like {@link #runAndTranslate(Task)}.
     *
     * @param syscall the system call that etcd names in its message for a missing file
     */
    static void runAndTranslate(String syscall, Task task) {
        callAndTranslate(
                syscall,
                () -> {
                    task.run();
                    return task;
                });
    }

    /** Like {@link #runAndTranslate(Task)}, and returns the result. */
    static <T> T callAndTranslate(Call<T> call) {
        return callAndTranslate("open", call);
    }

    private static <T> T callAndTranslate(String syscall, Call<T> call) {
        try {
            return call.call();
        } catch (IOException | UncheckedIOException e) {
            throw Etcdutl.errorExit(describeFailure(e, syscall));
        } catch (EtcdException e) {
            throw Etcdutl.errorExit(e.error().message().replaceFirst("^etcdserver: ", ""));
        } catch (StorageException | ConfigException e) {
            throw Etcdutl.errorExit(String.valueOf(e.getMessage()));
        } catch (CompletionException e) {
            if (!(e.getCause() instanceof StorageException cause)) throw e;
            throw Etcdutl.errorExit(String.valueOf(cause.getMessage()));
        }
    }

    /** Like {@link #runAndTranslate(Task)}, but adds a prefix and a suffix to the error message. */
    static void runAndTranslate(String prefix, String suffix, Task task) {
        try {
            runAndTranslate(task);
        } catch (ExitException e) {
            throw new ExitException(e.code(), prefix + e.getMessage() + suffix);
        }
    }

    /** Like {@link #runAndTranslate(Task)}, for a message with a command that the user copies. */
    static void runCheck(Task task) {
        try {
            runAndTranslate(task);
        } catch (ExitException e) {
            throw new ExitException(e.code(), Latin1Strings.encodeUtf8(e.getMessage()));
        }
    }

    private static String describeFailure(Exception failure, String syscall) {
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
