/**
 * How etcd's commands behave, for ours: a tree of commands, flags and variables with Go's habits,
 * help and completion, tables.
 */
module io.quorate.cli {
    requires transitive io.quorate.api.common;

    exports io.quorate.cli;
    exports io.quorate.cli.flag;
    exports io.quorate.cli.system;
    exports io.quorate.cli.terminal;
}
