package io.quorate.etcd.logging;

/**
 * Routes every {@link System.Logger} of the process to {@link Log}. Because the JDK loads this
 * class as a service, Quorate's own logging does not start {@code java.util.logging}, whose
 * shutdown hook could drop the last messages.
 *
 * <p>The command-line tools share the server's module path and therefore load this service too.
 * They print their own output, so they show only warnings and errors from loggers.
 */
public final class JsonLoggerFinder extends System.LoggerFinder {
    static final boolean IS_SERVER =
            System.getProperty("jdk.module.main.class", "io.quorate.etcd.Main")
                    .startsWith("io.quorate.etcd.");

    @Override
    public System.Logger getLogger(String name, Module module) {
        return IS_SERVER ? new JsonLogger(name, Log.process()) : new ToolLogger(name);
    }
}
