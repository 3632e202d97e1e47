package io.quorate.e2e.fault;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.google.common.util.concurrent.FutureCallback;
import com.google.common.util.concurrent.Futures;
import com.google.protobuf.ByteString;

import io.quorate.api.proto.PutRequest;
import io.quorate.api.proto.PutResponse;
import io.quorate.api.proto.RangeRequest;
import io.quorate.api.proto.RangeResponse;
import io.quorate.e2e.framework.Binaries;
import io.quorate.e2e.framework.EtcdClient;
import io.quorate.e2e.framework.Exec;
import io.quorate.e2e.framework.Member;
import io.quorate.e2e.framework.Members;
import io.quorate.testing.Wait;

import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermissions;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Semaphore;
import java.util.concurrent.TimeUnit;

/**
 * Sends a signal during writes. The member must shut down gracefully and keep every acknowledged
 * write.
 */
@Tag("ci")
final class SignalIT {
    private static final int WRITERS = 16;
    private static final int WRITES_BEFORE_SIGNAL = 500;

    @RegisterExtension final Members members = Members.perTest();
    @TempDir Path directory;

    @ParameterizedTest
    @CsvSource({"TERM, 143", "INT, 130"})
    @Tag("EX-14")
    @Tag("PK-13")
    void signalUnderLoadShutsDownGracefullyWithoutDataLoss(String signal, int expectedExitCode)
            throws Exception {
        // A script starts its background jobs with SIGINT ignored.
        Member member = startThrough("trap '' INT; exec");
        long[] acknowledgedWrites = new long[WRITERS];
        try (EtcdClient client = new EtcdClient(member)) {
            for (int i = 0; i < WRITERS; i++) assertAcknowledgedWritesPresent(client, i, 0);
            Semaphore acknowledgements = new Semaphore(0);
            List<CompletableFuture<Void>> completions = new ArrayList<>();
            for (int i = 0; i < WRITERS; i++) {
                CompletableFuture<Void> completion = new CompletableFuture<>();
                completions.add(completion);
                putUntilFailure(client, i, acknowledgedWrites, acknowledgements, completion);
            }
            assertTrue(
                    acknowledgements.tryAcquire(WRITES_BEFORE_SIGNAL, 120, TimeUnit.SECONDS),
                    member::diagnostics);
            Exec.Result killResult =
                    Exec.run(
                            List.of("kill", "-s", signal, Long.toString(member.pid())),
                            Map.of(),
                            "");
            assertEquals(0, killResult.exitCode(), killResult::stderr);
            assertEquals(expectedExitCode, member.awaitExit(), member::diagnostics);
            // Each writer stops at its first failed request.
            CompletableFuture.allOf(completions.toArray(CompletableFuture<?>[]::new))
                    .get(60, TimeUnit.SECONDS);
        }
        assertGracefulShutdown(member);
        member.start();
        try (EtcdClient client = new EtcdClient(member)) {
            for (int i = 0; i < WRITERS; i++) {
                assertAcknowledgedWritesPresent(client, i, acknowledgedWrites[i]);
            }
        }
    }

    /**
     * Service managers treat exit code 143 as a failure but termination by SIGTERM as a clean stop,
     * so the process must die by the signal, as etcd does.
     */
    @Test
    @Tag("EX-14")
    void processTerminatesBySignalAfterGracefulShutdown() throws Exception {
        String perlScript =
                "system {$ARGV[0]} @ARGV; print \"ended by signal \", $? & 127, \"\\n\"";
        Member member = startThrough("exec perl -e '%s'".formatted(perlScript));
        ProcessHandle.of(member.pid()).orElseThrow().children().forEach(ProcessHandle::destroy);
        assertEquals(0, member.awaitExit(), member::diagnostics);
        assertGracefulShutdown(member);
        assertTrue(member.log().contains("ended by signal 15\n"), member::diagnostics);
    }

    @ParameterizedTest
    @ValueSource(strings = {"gateway", "grpc-proxy"})
    void proxiesTerminateBySignalAsSoonAsTheyListen(String command) throws Exception {
        int port = Member.freePort();
        Process perl =
                new ProcessBuilder(
                                "perl",
                                "-e",
                                "system {$ARGV[0]} @ARGV; print \"ended by signal \", $? & 127",
                                Binaries.quorate().toString(),
                                command,
                                "start",
                                "--listen-addr=127.0.0.1:" + port,
                                "--endpoints=127.0.0.1:" + Member.freePort())
                        .redirectErrorStream(true)
                        .start();
        try (var output = perl.inputReader()) {
            assertTrue(Wait.listensInTime(perl, port));

            perl.children().forEach(ProcessHandle::destroy);

            String text = output.readAllAsString();
            assertTrue(text.endsWith("ended by signal 15"), text);
        } finally {
            perl.descendants().forEach(ProcessHandle::destroyForcibly);
        }
    }

    /** Starts a member with a shell command that takes the server's command line as arguments. */
    private Member startThrough(String shellCommand) throws IOException {
        Path script = directory.resolve("parent");
        Files.writeString(
                script, "#!/bin/sh\n%s %s \"$@\"\n".formatted(shellCommand, Binaries.quorate()));
        Files.setPosixFilePermissions(script, PosixFilePermissions.fromString("rwx------"));
        return members.start("signalled", script, Member.LONG_TIMEOUT_FLAG);
    }

    private static void assertGracefulShutdown(Member member) {
        int offset = 0;
        for (String message :
                List.of(
                        "received signal; shutting down",
                        "closing etcd server",
                        "stopped serving peer traffic",
                        "closed etcd server")) {
            offset = member.log().indexOf("\"msg\":\"" + message + "\"", offset);
            assertTrue(
                    offset >= 0,
                    () -> "missing or out of order: " + message + member.diagnostics());
        }
    }

    private static void putUntilFailure(
            EtcdClient client,
            int writer,
            long[] acknowledgedWrites,
            Semaphore acknowledgements,
            CompletableFuture<Void> completion) {
        long nextValue = acknowledgedWrites[writer] + 1;
        PutRequest put =
                PutRequest.newBuilder()
                        .setKey(key(writer))
                        .setValue(ByteString.copyFromUtf8(Long.toString(nextValue)))
                        .build();
        Futures.addCallback(
                client.kv.put(put),
                new FutureCallback<PutResponse>() {
                    @Override
                    public void onSuccess(PutResponse response) {
                        acknowledgedWrites[writer] = nextValue;
                        acknowledgements.release();
                        putUntilFailure(
                                client, writer, acknowledgedWrites, acknowledgements, completion);
                    }

                    @Override
                    public void onFailure(Throwable cause) {
                        completion.complete(null);
                    }
                },
                Runnable::run);
    }

    /**
     * Only the write that was in flight at the signal may exist in addition to the acknowledged
     * ones.
     */
    private static void assertAcknowledgedWritesPresent(
            EtcdClient client, int writer, long acknowledgedWrites) {
        RangeResponse response =
                client.kvBlocking
                        .withDeadlineAfter(60, TimeUnit.SECONDS)
                        .withWaitForReady()
                        .range(RangeRequest.newBuilder().setKey(key(writer)).build());
        long version = response.getCount() == 0 ? 0 : response.getKvs(0).getVersion();
        assertTrue(
                version == acknowledgedWrites || version == acknowledgedWrites + 1,
                () ->
                        "writer %d: %d acknowledged, %d found"
                                .formatted(writer, acknowledgedWrites, version));
        if (version > 0) {
            assertEquals(Long.toString(version), response.getKvs(0).getValue().toStringUtf8());
        }
    }

    private static ByteString key(int writer) {
        return ByteString.copyFromUtf8("writer-" + writer);
    }
}
