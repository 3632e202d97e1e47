package io.quorate.spi.discovery.tck;

import org.jspecify.annotations.Nullable;
import org.slf4j.ILoggerFactory;
import org.slf4j.IMarkerFactory;
import org.slf4j.Marker;
import org.slf4j.event.Level;
import org.slf4j.helpers.BasicMDCAdapter;
import org.slf4j.helpers.BasicMarkerFactory;
import org.slf4j.helpers.LegacyAbstractLogger;
import org.slf4j.helpers.MessageFormatter;
import org.slf4j.spi.MDCAdapter;
import org.slf4j.spi.SLF4JServiceProvider;

import java.util.logging.Logger;

/**
 * Forwards SLF4J messages of all levels to {@code java.util.logging} at {@code FINE}, where the TCK
 * checks them for secrets. Public only for SLF4J. Unlike a dependency on a provider, it does not
 * compete with the provider of a plugin's build. Thread-safe.
 */
public final class Slf4jBridge implements SLF4JServiceProvider {
    private final IMarkerFactory markers = new BasicMarkerFactory();
    private final MDCAdapter mdc = new BasicMDCAdapter();

    @Override
    public ILoggerFactory getLoggerFactory() {
        return ForwardingLogger::new;
    }

    @Override
    public IMarkerFactory getMarkerFactory() {
        return markers;
    }

    @Override
    public MDCAdapter getMDCAdapter() {
        return mdc;
    }

    @Override
    public String getRequestedApiVersion() {
        return "2.0";
    }

    @Override
    public void initialize() {}

    private static final class ForwardingLogger extends LegacyAbstractLogger {
        private static final long serialVersionUID = 1;

        ForwardingLogger(String name) {
            this.name = name;
        }

        @Override
        public boolean isTraceEnabled() {
            return Logger.getLogger(name).isLoggable(java.util.logging.Level.FINE);
        }

        @Override
        public boolean isDebugEnabled() {
            return isTraceEnabled();
        }

        @Override
        public boolean isInfoEnabled() {
            return isTraceEnabled();
        }

        @Override
        public boolean isWarnEnabled() {
            return isTraceEnabled();
        }

        @Override
        public boolean isErrorEnabled() {
            return isTraceEnabled();
        }

        @Override
        protected String getFullyQualifiedCallerName() {
            return ForwardingLogger.class.getName();
        }

        @Override
        protected void handleNormalizedLoggingCall(
                Level level,
                @Nullable Marker marker,
                String pattern,
                Object @Nullable [] arguments,
                @Nullable Throwable error) {
            String message = MessageFormatter.basicArrayFormat(pattern, arguments);
            Logger.getLogger(name).log(java.util.logging.Level.FINE, message, error);
        }
    }
}
