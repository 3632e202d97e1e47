package io.quorate.spring;

import io.quorate.server.QuorateServer;

import org.jspecify.annotations.Nullable;
import org.springframework.beans.factory.SmartInitializingSingleton;
import org.springframework.context.ApplicationContext;
import org.springframework.context.ApplicationListener;
import org.springframework.context.SmartLifecycle;
import org.springframework.context.event.ContextClosedEvent;
import org.springframework.context.support.DefaultLifecycleProcessor;
import org.springframework.core.SpringProperties;
import org.springframework.util.Assert;
import org.springframework.util.FileSystemUtils;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;

/**
 * Starts the embedded member, and pauses it with an idle test context. The member starts with this
 * bean and outlasts {@link #stop}, because other beans may use the client while they are created
 * and destroyed. Thread-safe.
 */
final class MemberLifecycle
        implements SmartLifecycle,
                SmartInitializingSingleton,
                ApplicationListener<ContextClosedEvent> {
    private final ApplicationContext context;
    private final QuorateServer member;

    /** The temporary data of a training run's member. */
    private final @Nullable Path trainingData;

    private volatile boolean isRunning;
    private volatile boolean isPaused;

    MemberLifecycle(ApplicationContext context, QuorateProperties properties) throws IOException {
        Assert.state(
                properties.mode() != null
                        || (properties.endpoints().isEmpty() && properties.sslBundle() == null),
                "quorate.member.* embeds a member, but quorate.endpoints and quorate.ssl-bundle are for a remote cluster; set quorate.mode to member or remote, or remove one of the two groups");
        this.context = context;
        this.trainingData = isTrainingRun() ? Files.createTempDirectory("quorate-training") : null;
        this.member = trainingData == null ? start(properties) : startStandIn(trainingData);
    }

    /** Such a run builds a cache of classes, and halts once the beans are created. */
    private static boolean isTrainingRun() {
        return DefaultLifecycleProcessor.ON_REFRESH_VALUE.equalsIgnoreCase(
                SpringProperties.getProperty(DefaultLifecycleProcessor.EXIT_PROPERTY_NAME));
    }

    /** A cluster of one answers the beans, and touches neither the real data nor the real peers. */
    private static QuorateServer startStandIn(Path data) {
        return QuorateServer.builder()
                .set("data-dir", data)
                .set("listen-client-urls", "none")
                .set("listen-peer-urls", "http://127.0.0.1:0")
                .start();
    }

    private QuorateServer start(QuorateProperties properties) {
        QuorateServer.Builder builder = QuorateServer.builder();
        MemberFlags.read(
                        context.getEnvironment(),
                        QuorateServer.flagNames(),
                        QuorateServer::isEmptyValueSignificant)
                .forEach((flag, value) -> {
                    if (value.isList()) builder.set(flag, value.texts());
                    else builder.set(flag, value.texts().getFirst());
                });
        String snapshot = properties.restoreSnapshot();
        if (snapshot != null) restore(builder, Path.of(snapshot), properties);
        return builder.start();
    }

    private static void restore(
            QuorateServer.Builder builder, Path snapshot, QuorateProperties properties) {
        try {
            if (properties.restoreTime() == null) builder.restore(snapshot);
            else builder.restore(snapshot, properties.restoreTime());
        } catch (IllegalStateException e) {
            throw new IllegalStateException(
                    "cannot restore the member: "
                            + e.getMessage()
                            + ". If it has been restored already, remove quorate.restore-snapshot and quorate.restore-time instead",
                    e);
        }
    }

    QuorateServer member() {
        return member;
    }

    /** No later callback precedes the halt of a training run. */
    @Override
    public void afterSingletonsInstantiated() {
        if (trainingData == null) return;
        member.close();
        FileSystemUtils.deleteRecursively(trainingData.toFile());
    }

    @Override
    public void start() {
        member.resume();
        isPaused = false;
        isRunning = true;
    }

    @Override
    public void stop() {
        isRunning = false;
    }

    @Override
    public void pause(Runnable callback) {
        isPaused = true;
        member.pause();
        stop(callback);
    }

    /** Another context may have the ports by now. The calls of closing beans must not wait. */
    @Override
    public void onApplicationEvent(ContextClosedEvent event) {
        if (isPaused && event.getApplicationContext().equals(context)) member.close();
    }

    @Override
    public boolean isRunning() {
        return isRunning;
    }

    @Override
    public int getPhase() {
        return Integer.MIN_VALUE;
    }
}
