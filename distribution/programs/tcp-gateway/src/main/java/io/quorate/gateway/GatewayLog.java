package io.quorate.gateway;

import io.quorate.cli.terminal.LogLine;
import io.quorate.cli.terminal.Terminal;

import java.time.Instant;
import java.util.function.UnaryOperator;

/** Writes the gateway's JSON log to standard error. */
record GatewayLog(Terminal terminal) {
    void log(String level, String message, UnaryOperator<LogLine> fields) {
        LogLine line = new LogLine(level, Instant.now(), "", "gateway/Gateway.java", message);
        terminal.printlnErr(fields.apply(line).toString());
    }
}
