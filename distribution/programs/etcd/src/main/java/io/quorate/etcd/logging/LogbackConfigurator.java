package io.quorate.etcd.logging;

import ch.qos.logback.classic.LoggerContext;
import ch.qos.logback.classic.spi.Configurator;
import ch.qos.logback.core.spi.ContextAwareBase;

import java.io.FileDescriptor;
import java.io.FileOutputStream;

/**
 * Applies the initial configuration of {@link Log}. Logback loads this class as a service and then
 * skips the search for an XML configuration.
 */
public final class LogbackConfigurator extends ContextAwareBase implements Configurator {
    @Override
    public ExecutionStatus configure(LoggerContext context) {
        new Log(context, new FileOutputStream(FileDescriptor.err));
        return ExecutionStatus.DO_NOT_INVOKE_NEXT_IF_ANY;
    }
}
