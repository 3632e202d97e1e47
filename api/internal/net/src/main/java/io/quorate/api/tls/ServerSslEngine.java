package io.quorate.api.tls;

import static java.lang.System.Logger.Level.WARNING;

import io.quorate.api.common.LogFields;
import io.quorate.api.common.Threads;

import org.jspecify.annotations.Nullable;

import java.nio.ByteBuffer;
import java.time.Duration;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.Executor;
import java.util.concurrent.Future;
import java.util.concurrent.FutureTask;
import java.util.concurrent.ScheduledThreadPoolExecutor;
import java.util.concurrent.TimeUnit;
import java.util.function.BiFunction;

import javax.net.ssl.SSLEngine;
import javax.net.ssl.SSLEngineResult;
import javax.net.ssl.SSLEngineResult.HandshakeStatus;
import javax.net.ssl.SSLEngineResult.Status;
import javax.net.ssl.SSLException;
import javax.net.ssl.SSLParameters;
import javax.net.ssl.SSLSession;

/**
 * A server-side engine that enforces the parameters of its {@link TlsContexts} regardless of what
 * the caller sets, logs failed handshakes, and applies a handshake timeout. On timeout it
 * interrupts the reader thread, which closes the channel.
 *
 * <p>After the handshake it rejects renegotiation, as Go's server does and RFC 9113 §9.2.1
 * requires.
 *
 * <p>Used by the thread of its connection; the timeout fires on a timer thread.
 */
final class ServerSslEngine extends SSLEngine {
    private static final System.Logger LOG = LogFields.logger("io.quorate.api.tls");

    private static final ScheduledThreadPoolExecutor TIMER = Threads.newTimer("tls-deadlines");

    private final SSLEngine delegate;
    private final TlsContexts contexts;
    private final String rejectionMessage;
    private final Duration handshakeTimeout;
    private final Executor handshakeSteps;
    private volatile boolean established;
    // The SNI name from the ClientHello, used only for logging.
    private volatile String serverName = "";
    private volatile boolean clientHelloConsumed;
    // Guarded by this.
    private boolean handshakeEnded;
    private @Nullable Future<?> timeoutTask;

    /**
     * Wraps an engine that has the server parameters.
     *
     * @param rejectionMessage the log message for a failed handshake
     * @param handshakeTimeout the handshake timeout
     * @param handshakeSteps runs a step of the handshake on a platform thread, and waits for it
     */
    ServerSslEngine(
            SSLEngine delegate,
            TlsContexts contexts,
            String rejectionMessage,
            Duration handshakeTimeout,
            Executor handshakeSteps) {
        super(delegate.getPeerHost(), delegate.getPeerPort());
        this.delegate = delegate;
        this.contexts = contexts;
        this.rejectionMessage = rejectionMessage;
        this.handshakeTimeout = handshakeTimeout;
        this.handshakeSteps = handshakeSteps;
        delegate.setUseClientMode(false);
    }

    @Override
    public void setSSLParameters(SSLParameters parameters) {
        SSLParameters requiredParameters = contexts.serverParameters();
        parameters.setProtocols(requiredParameters.getProtocols());
        if (requiredParameters.getCipherSuites() != null) {
            parameters.setCipherSuites(requiredParameters.getCipherSuites());
        }
        // Passing false also clears wantClientAuth, which is never used.
        parameters.setNeedClientAuth(requiredParameters.getNeedClientAuth());
        delegate.setSSLParameters(parameters);
    }

    @Override
    public SSLEngineResult unwrap(ByteBuffer source, ByteBuffer[] target, int offset, int length)
            throws SSLException {
        try {
            if (!clientHelloConsumed) {
                serverName = ServerNames.fromClientHello(source);
                if (TlsProvider.isJdk(TlsProvider.current())) {
                    KeyExchangeGroups.preferCheap(delegate, source);
                }
            }
            SSLEngineResult result =
                    established
                            ? delegate.unwrap(source, target, offset, length)
                            : unwrapOnPool(source, target, offset, length);
            if (!clientHelloConsumed && result.bytesConsumed() > 0) clientHelloConsumed = true;
            // A key update needs no delegated task, so NEED_TASK after the handshake means that the
            // client is renegotiating.
            if (established && result.getHandshakeStatus() == HandshakeStatus.NEED_TASK) {
                delegate.closeOutbound();
                throw new SSLException("renegotiation is not supported");
            }
            return trackHandshake(result);
        } catch (SSLException e) {
            throw recordHandshakeFailure(e);
        }
    }

    /** Only the JDK has delegated tasks. Other providers compute the handshake within unwrap. */
    private SSLEngineResult unwrapOnPool(
            ByteBuffer source, ByteBuffer[] target, int offset, int length) throws SSLException {
        var step = new FutureTask<>(() -> unwrapFlight(source, target, offset, length));
        handshakeSteps.execute(step);
        if (step.state() == Future.State.SUCCESS) return step.resultNow();
        if (step.exceptionNow() instanceof VirtualMachineError error) throw error;
        throw step.exceptionNow() instanceof SSLException e
                ? e
                : new SSLException(step.exceptionNow());
    }

    /** Processes records until the handshake needs output or more input, or has ended. */
    private SSLEngineResult unwrapFlight(
            ByteBuffer source, ByteBuffer[] target, int offset, int length) throws SSLException {
        int start = source.position();
        SSLEngineResult last;
        HandshakeStatus status;
        do {
            last = delegate.unwrap(source, target, offset, length);
            status = last.getHandshakeStatus();
            if (status == HandshakeStatus.NEED_TASK) {
                TlsProvider.runTasks(delegate);
                // A wrap reports the end of the handshake, or the failure of a task.
                status =
                        delegate.getHandshakeStatus() == HandshakeStatus.NEED_UNWRAP
                                ? HandshakeStatus.NEED_UNWRAP
                                : HandshakeStatus.NEED_WRAP;
            }
        } while (status == HandshakeStatus.NEED_UNWRAP
                && last.getStatus() == Status.OK
                && last.bytesConsumed() > 0
                && source.hasRemaining());
        return new SSLEngineResult(
                last.getStatus(), status, source.position() - start, last.bytesProduced());
    }

    @Override
    public SSLEngineResult wrap(ByteBuffer[] source, int offset, int length, ByteBuffer target)
            throws SSLException {
        try {
            return trackHandshake(delegate.wrap(source, offset, length, target));
        } catch (SSLException e) {
            throw recordHandshakeFailure(e);
        }
    }

    @Override
    public void beginHandshake() throws SSLException {
        try {
            delegate.beginHandshake();
        } catch (SSLException e) {
            throw recordHandshakeFailure(e);
        }
    }

    private SSLEngineResult trackHandshake(SSLEngineResult result) {
        if (result.getHandshakeStatus() == HandshakeStatus.FINISHED) {
            established = true;
            if (markHandshakeEnded()) contexts.onHandshakeFinished(delegate.getSession());
        }
        return result;
    }

    private SSLException recordHandshakeFailure(SSLException e) {
        if (markHandshakeEnded()) logRejection(TlsProvider.describe(e));
        return e;
    }

    private void logRejection(String error) {
        Map<String, Object> fields = new LinkedHashMap<>();
        fields.put("remote-addr", getPeerHost() + ":" + getPeerPort());
        fields.put("server-name", serverName);
        fields.put("error", error);
        LOG.log(WARNING, rejectionMessage, fields);
    }

    /** Marks the handshake as finished or failed. Returns false if it was already marked. */
    private synchronized boolean markHandshakeEnded() {
        if (handshakeEnded) return false;
        handshakeEnded = true;
        if (timeoutTask != null) timeoutTask.cancel(false);
        return true;
    }

    /** Starts the timeout for the calling thread, which is about to read the handshake. */
    private synchronized void startHandshakeTimeout() {
        Thread reader = Thread.currentThread();
        // Only virtual threads are interrupted: a pooled platform thread might be serving another
        // connection when the timeout fires.
        if (handshakeEnded || timeoutTask != null || !reader.isVirtual()) return;
        timeoutTask =
                TIMER.schedule(
                        () -> onHandshakeTimeout(reader),
                        handshakeTimeout.toNanos(),
                        TimeUnit.NANOSECONDS);
    }

    private void onHandshakeTimeout(Thread reader) {
        if (!markHandshakeEnded()) return;
        logRejection("the handshake took longer than " + handshakeTimeout.toMillis() + " ms");
        reader.interrupt();
    }

    // ---- Plain delegation

    @Override
    public @Nullable Runnable getDelegatedTask() {
        return delegate.getDelegatedTask();
    }

    @Override
    public void closeInbound() throws SSLException {
        delegate.closeInbound();
    }

    @Override
    public boolean isInboundDone() {
        return delegate.isInboundDone();
    }

    @Override
    public void closeOutbound() {
        markHandshakeEnded();
        delegate.closeOutbound();
    }

    @Override
    public boolean isOutboundDone() {
        return delegate.isOutboundDone();
    }

    @Override
    public String[] getSupportedCipherSuites() {
        return delegate.getSupportedCipherSuites();
    }

    @Override
    public String[] getEnabledCipherSuites() {
        return delegate.getEnabledCipherSuites();
    }

    @Override
    public void setEnabledCipherSuites(String[] suites) {
        delegate.setEnabledCipherSuites(suites);
    }

    @Override
    public String[] getSupportedProtocols() {
        return delegate.getSupportedProtocols();
    }

    @Override
    public String[] getEnabledProtocols() {
        return delegate.getEnabledProtocols();
    }

    @Override
    public void setEnabledProtocols(String[] protocols) {
        delegate.setEnabledProtocols(protocols);
    }

    @Override
    public SSLSession getSession() {
        return delegate.getSession();
    }

    @Override
    public SSLSession getHandshakeSession() {
        return delegate.getHandshakeSession();
    }

    @Override
    public HandshakeStatus getHandshakeStatus() {
        return delegate.getHandshakeStatus();
    }

    @Override
    public void setUseClientMode(boolean mode) {
        delegate.setUseClientMode(mode);
    }

    @Override
    public boolean getUseClientMode() {
        return delegate.getUseClientMode();
    }

    @Override
    public void setNeedClientAuth(boolean need) {
        delegate.setNeedClientAuth(need);
    }

    @Override
    public boolean getNeedClientAuth() {
        return delegate.getNeedClientAuth();
    }

    @Override
    public void setWantClientAuth(boolean want) {
        delegate.setWantClientAuth(want);
    }

    @Override
    public boolean getWantClientAuth() {
        return delegate.getWantClientAuth();
    }

    @Override
    public void setEnableSessionCreation(boolean flag) {
        delegate.setEnableSessionCreation(flag);
    }

    @Override
    public boolean getEnableSessionCreation() {
        return delegate.getEnableSessionCreation();
    }

    @Override
    public SSLParameters getSSLParameters() {
        return delegate.getSSLParameters();
    }

    @Override
    public String getApplicationProtocol() {
        return delegate.getApplicationProtocol();
    }

    @Override
    public String getHandshakeApplicationProtocol() {
        return delegate.getHandshakeApplicationProtocol();
    }

    /**
     * Sets the selector and starts the handshake timeout. The web server calls this method just
     * before its first read, and only for engines that serve a connection.
     */
    @Override
    public void setHandshakeApplicationProtocolSelector(
            BiFunction<SSLEngine, List<String>, String> selector) {
        startHandshakeTimeout();
        delegate.setHandshakeApplicationProtocolSelector(selector);
    }

    @Override
    public BiFunction<SSLEngine, List<String>, String> getHandshakeApplicationProtocolSelector() {
        return delegate.getHandshakeApplicationProtocolSelector();
    }
}
