package io.quorate.cli;

/**
 * The differences between the help and error output of etcdctl and that of etcdutl.
 *
 * @param helpIncludesDescription whether a command's help starts with its description
 * @param repeatsErrorAfterUsage whether a usage error is printed again after the usage text
 * @param showsHelpFlag whether the root command's help lists {@code --help}
 */
public record CliDialect(
        boolean helpIncludesDescription, boolean repeatsErrorAfterUsage, boolean showsHelpFlag) {
    /** The conventions of etcdctl. */
    public static final CliDialect ETCDCTL = new CliDialect(true, false, false);

    /** The conventions of etcdutl. */
    public static final CliDialect ETCDUTL = new CliDialect(false, true, true);
}
