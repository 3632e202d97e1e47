package com.example.service;

import io.grpc.StatusRuntimeException;

import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.springframework.context.SmartLifecycle;

import java.time.Duration;

/** Runs a task while the application runs, and starts it again when it ends or a request fails. */
abstract class BackgroundTask implements SmartLifecycle {
    private static final Logger LOG = LoggerFactory.getLogger(BackgroundTask.class);

    private final Thread thread =
            Thread.ofVirtual().name(getClass().getSimpleName()).unstarted(this::repeat);

    abstract void run() throws InterruptedException;

    private void repeat() {
        try {
            while (true) {
                try {
                    run();
                } catch (StatusRuntimeException e) {
                    LOG.warn("A request has failed: {}", e.getMessage());
                }
                Thread.sleep(Duration.ofSeconds(1));
            }
        } catch (InterruptedException e) {
            LOG.info("Stopped");
        }
    }

    @Override
    public void start() {
        thread.start();
    }

    @Override
    public void stop() {
        thread.interrupt();
    }

    @Override
    public boolean isRunning() {
        return thread.isAlive();
    }
}
