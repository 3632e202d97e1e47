import org.jspecify.annotations.NullMarked;

/**
 * Command-line framework with the conventions of etcd's Go tools: command trees, flags, environment
 * variables, help, shell completion and tables.
 */
@NullMarked
module io.quorate.cli {
    requires static transitive org.jspecify;
    requires transitive io.quorate.api.common;
    requires io.quorate.spi.plugin;

    exports io.quorate.cli;
    exports io.quorate.cli.flag;
    exports io.quorate.cli.system;
    exports io.quorate.cli.terminal;
}
