package io.quorate.cli;

/**
 * Where etcd's tools differ from each other.
 *
 * @param helpIncludesDescription whether the help of a command begins with what it does
 * @param repeatsErrorAfterUsage whether a mistake in the command line is told once more after the
 *     usage
 * @param showsHelpFlag whether the tool's own help lists its help flag
 */
public record CliDialect(
        boolean helpIncludesDescription, boolean repeatsErrorAfterUsage, boolean showsHelpFlag) {
    /** etcdctl's. */
    public static final CliDialect ETCDCTL = new CliDialect(true, false, false);

    /** etcdutl's. */
    public static final CliDialect ETCDUTL = new CliDialect(false, true, true);
}
