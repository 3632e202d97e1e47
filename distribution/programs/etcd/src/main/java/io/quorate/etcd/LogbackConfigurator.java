package io.quorate.etcd;

import ch.qos.logback.classic.LoggerContext;
import ch.qos.logback.classic.spi.Configurator;
import ch.qos.logback.core.spi.ContextAwareBase;

import io.quorate.etcd.logging.Log;

import java.io.FileDescriptor;
import java.io.FileOutputStream;

/**
 * Gives Logback the initial configuration of {@link Log}. Logback finds this class as a service,
 * and then neither searches for nor parses an XML configuration.
 */
public final class LogbackConfigurator extends ContextAwareBase implements Configurator {
    @Override
    public ExecutionStatus configure(LoggerContext context) {
        new Log(context, new FileOutputStream(FileDescriptor.err));
        return ExecutionStatus.DO_NOT_INVOKE_NEXT_IF_ANY;
    }
}
