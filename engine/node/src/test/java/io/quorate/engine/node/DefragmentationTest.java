package io.quorate.engine.node;

import static io.quorate.engine.node.testing.TestMember.await;
import static io.quorate.engine.node.testing.TestMember.text;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;

import io.quorate.backend.file.FileStorageProvider;
import io.quorate.engine.node.testing.TestMember;
import io.quorate.spi.storage.FileIo;
import io.quorate.spi.storage.tck.TestStorageEnv;
import io.quorate.spi.toolkit.NioFileIo;

import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

import java.io.IOException;
import java.lang.reflect.InvocationTargetException;
import java.lang.reflect.Method;
import java.lang.reflect.Proxy;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CountDownLatch;

/** Defragmentation does not block requests, unlike in etcd. */
@Timeout(120)
final class DefragmentationTest {
    private static final int KEY_COUNT = 500;

    private final CountDownLatch mergeStarted = new CountDownLatch(1);
    private final CountDownLatch mergeReleased = new CountDownLatch(1);

    // Set for the second defragmentation, which has two SSTables to merge.
    private volatile boolean blockMerges;

    @TempDir Path directory;

    /** Blocks the disk during defragmentation, so a request that waited for it would hang. */
    @Test
    void servesPutsAndReadsDuringDefragmentation() throws Exception {
        var provider = new FileStorageProvider();
        var log = provider.openLog(TestStorageEnv.forDirectory(subdirectory("log")));
        var state =
                provider.openState(
                        TestStorageEnv.forDirectory(subdirectory("state"))
                                .withFileIo(mergeBlockingIo()));
        try (var member = new TestMember(TestMember.CONFIG, log, state).awaitReady()) {
            for (int i = 0; i < KEY_COUNT; i++) await(member.put("k" + i, "older"));
            member.node.maintenance().defragment();
            for (int i = 0; i < KEY_COUNT; i++) await(member.put("k" + i, "old"));
            blockMerges = true;
            var defragmentation = CompletableFuture.runAsync(member.node.maintenance()::defragment);
            mergeStarted.await();
            for (int i = 0; i < KEY_COUNT; i++) await(member.put("k" + i, "new"));
            for (int i = 0; i < KEY_COUNT; i++) {
                assertEquals("new", text(member.get("k" + i).value()));
            }
            assertFalse(defragmentation.isDone());
            mergeReleased.countDown();
            await(defragmentation);
            assertEquals(KEY_COUNT, member.getAll().count());
        }
    }

    private Path subdirectory(String name) throws IOException {
        return Files.createDirectories(directory.resolve(name));
    }

    private FileIo mergeBlockingIo() {
        FileIo delegate = new NioFileIo();
        return proxy(
                FileIo.class,
                (method, arguments) -> {
                    Object result = invoke(method, delegate, arguments);
                    return result instanceof FileIo.Channel channel
                            ? proxy(
                                    FileIo.Channel.class,
                                    (channelMethod, channelArguments) -> {
                                        blockIfMerging(channelMethod);
                                        return invoke(channelMethod, channel, channelArguments);
                                    })
                            : result;
                });
    }

    private void blockIfMerging(Method method) throws InterruptedException {
        boolean onMergeThread = Thread.currentThread().getName().equals("quorate-lsm-compaction");
        if (blockMerges && onMergeThread && method.getName().equals("write")) {
            mergeStarted.countDown();
            mergeReleased.await();
        }
    }

    private interface Interceptor {
        Object intercept(Method method, Object[] arguments) throws Throwable;
    }

    private static <T> T proxy(Class<T> type, Interceptor interceptor) {
        return type.cast(
                Proxy.newProxyInstance(
                        type.getClassLoader(),
                        new Class<?>[] {type},
                        (self, method, arguments) -> interceptor.intercept(method, arguments)));
    }

    private static Object invoke(Method method, Object target, Object[] arguments)
            throws Throwable {
        try {
            return method.invoke(target, arguments);
        } catch (InvocationTargetException e) {
            throw e.getCause();
        }
    }
}
