package io.quorate.engine.tree;

import io.quorate.engine.tree.Change.Action;
import io.quorate.engine.tree.TreeAnswer.Expired;
import io.quorate.engine.tree.TreeAnswer.Found;
import io.quorate.engine.tree.TreeAnswer.Lookup;
import io.quorate.engine.tree.TreeAnswer.Refusal;

import java.util.Optional;
import java.util.OptionalLong;
import java.util.Set;

/**
 * The keys of the v2 API: files in directories, with the last changes and the watches that wait for
 * the next ones. It knows neither disk nor network nor time.
 *
 * <p>One thread at a time changes it: {@link #apply}, {@link #countClusterChange}, {@link
 * #replace}. Any thread reads, without a lock: a read takes what the last finished command left. A
 * refused command changes nothing.
 *
 * <p>Each change takes the next index. Clients see what is below {@link #KEYS}; beside it are the
 * users and roles of the v2 API, below {@link #AUTH}.
 */
public final class Tree {
    /** Where clients' keys are. */
    public static final String KEYS = "/1";

    /** Where users and roles are, as the API that changes them writes them. */
    public static final String AUTH = "/2";

    private static final Set<String> READ_ONLY = Set.of(TreePath.ROOT, "/0", KEYS);

    /** Expiries before 2000 come from clients with a wrong clock, and are none. */
    private static final long EARLIEST_END = 946_684_800_000_000_000L;

    private final TreeEvents events = new TreeEvents();
    private final TreeStatistics statistics = new TreeStatistics();
    private Nodes nodes = new Nodes();
    private volatile Published published;
    private volatile long nextEnd = Long.MAX_VALUE;

    /** What reads take. */
    private record Published(TreeNode.Directory root, long index) {}

    /** An empty tree. */
    public Tree() {
        this(new TreeLoader());
    }

    /**
     * A tree from its rows.
     *
     * @throws IllegalArgumentException when they are not those of a tree
     */
    public Tree(TreeLoader rows) {
        replace(rows);
    }

    /**
     * Puts what was loaded in the place of this tree. Watches get what they have missed; where that
     * is no longer kept, they end.
     *
     * @throws IllegalArgumentException when the rows are not those of a tree; then it stays
     */
    public void replace(TreeLoader rows) {
        TreeLoader.Loaded loaded = rows.load();
        synchronized (events) {
            nodes = loaded.nodes();
            published = new Published(nodes.root(), loaded.index());
            nextEnd = nodes.nextEnd();
            events.replace(loaded.index(), loaded.events());
        }
    }

    /** Index of the last change, 0 before the first. */
    public long index() {
        return published.index;
    }

    /**
     * The earliest end of a node's life, in nanoseconds since 1970; the largest number for none.
     */
    public long nextEnd() {
        return nextEnd;
    }

    /** What this tree was asked and told since the start. */
    public TreeStatistics statistics() {
        return statistics;
    }

    /** How many wait for changes. */
    public int watches() {
        return events.count();
    }

    /** What stands at a path: found, or refused with the first part that is missing. */
    public Lookup get(String path) {
        Lookup answer = find(TreePath.clean(path));
        statistics.count(TreeStatistics.Kind.GET, answer);
        return answer;
    }

    /** As {@link #get}, for what the server itself wants to know: not counted. */
    public Lookup peek(String path) {
        return find(TreePath.clean(path));
    }

    private Lookup find(String path) {
        Published now = published;
        return find(now.root, path, now.index);
    }

    /**
     * What stands at a path below a directory.
     *
     * @param path clean
     * @param index for the answer
     */
    static Lookup find(TreeNode.Directory top, String path, long index) {
        TreeNode at = top;
        for (int start = 1; start < path.length(); ) {
            int slash = path.indexOf('/', start);
            int end = slash < 0 ? path.length() : slash;
            if (!(at instanceof TreeNode.Directory directory)) {
                return new Refusal(TreeError.NOT_A_DIRECTORY, path.substring(0, start - 1), index);
            }
            at = directory.children().get(path.substring(start, end));
            if (at == null) {
                return new Refusal(TreeError.KEY_NOT_FOUND, path.substring(0, end), index);
            }
            start = end + 1;
        }
        return new Found(path, at, index);
    }

    /**
     * Waits for changes at a path.
     *
     * @param recursive whether those below it count too
     * @param stream whether to go on after the first
     * @param since lowest index that is waited for, unsigned; 0 for the next one
     * @param news runs whenever the watch has something new to tell, in the thread that changes the
     *     tree; must be short
     */
    public WatchStart watch(
            String path, boolean recursive, boolean stream, long since, Runnable news) {
        return events.watch(TreePath.clean(path), recursive, stream, since, news);
    }

    /**
     * The hash of all nodes, as it follows from what is in the heap; takes time in proportion to
     * them. Equal trees have equal ones.
     */
    public TreeHash hash() {
        Published now = published;
        long[] sum = {0};
        Nodes.walk(
                TreePath.ROOT,
                now.root,
                (path, node) -> {
                    if (node != now.root) {
                        sum[0] += TreeCodec.hash(TreeCodec.key(path), TreeCodec.encode(path, node));
                    }
                });
        return new TreeHash(now.index, sum[0]);
    }

    /**
     * The hash of all nodes after an index, as it was kept with its change; empty when the change
     * is no longer kept, or not there yet.
     */
    public OptionalLong hash(long index) {
        return events.sum(index);
    }

    /**
     * Applies a command. On return its effect is visible to reads, and the watches have it.
     *
     * @param rows takes what must be kept
     */
    public TreeAnswer apply(TreeCommand command, TreeRows rows) {
        return switch (command) {
            case TreeCommand.Set set -> count(TreeStatistics.Kind.SET, set(set, rows));
            case TreeCommand.Create create ->
                    count(TreeStatistics.Kind.CREATE, create(create, rows));
            case TreeCommand.Update update ->
                    count(TreeStatistics.Kind.UPDATE, update(update, rows));
            case TreeCommand.CompareAndSwap swap ->
                    count(TreeStatistics.Kind.COMPARE_AND_SWAP, swap(swap, rows));
            case TreeCommand.Delete delete ->
                    count(TreeStatistics.Kind.DELETE, delete(delete, rows));
            case TreeCommand.CompareAndDelete delete ->
                    count(TreeStatistics.Kind.COMPARE_AND_DELETE, delete(delete, rows));
            case TreeCommand.Expire(long time) -> expire(time, rows);
        };
    }

    private TreeAnswer count(TreeStatistics.Kind kind, TreeAnswer answer) {
        statistics.count(kind, answer);
        return answer;
    }

    /** Something of the cluster itself takes the next index; see {@link Action#CLUSTER}. */
    public void countClusterChange(TreeRows rows) {
        tell(new Change(Action.CLUSTER, "/0", null, null, true, 0, index() + 1), null, rows);
    }

    /**
     * Hands on all nodes, and takes an index for it, so that a tree from these rows goes on behind
     * this one. Its history begins there.
     */
    public void copy(TreeRows rows) {
        copyNodes(rows);
        countClusterChange(rows);
    }

    /** Hands on all nodes and the index as it is. A tree from these rows has no history. */
    public void save(TreeRows rows) {
        copyNodes(rows);
        if (index() == 0) return;
        var mark = new Change(Action.CLUSTER, TreeLoader.INDEX_MARK, null, null, true, 0, index());
        rows.put(
                TreeRows.Table.EVENTS, TreeCodec.key(index()), TreeCodec.encode(mark, nodes.sum()));
    }

    /** Makes a tree without nodes a new one: index 0, no history. Any other stays as it is. */
    public void restartIfEmpty(TreeRows rows) {
        if (index() == 0 || nodes.sum() != new Nodes().sum()) return;
        for (long at = Math.min(index(), TreeEvents.KEPT); at > 0; at--) {
            rows.delete(TreeRows.Table.EVENTS, TreeCodec.key(at));
        }
        replace(new TreeLoader());
    }

    private void copyNodes(TreeRows rows) {
        Nodes.walk(
                TreePath.ROOT,
                nodes.root(),
                (path, node) -> {
                    if (!READ_ONLY.contains(path)) {
                        byte[] row = TreeCodec.encode(path, node);
                        rows.put(TreeRows.Table.NODES, TreeCodec.key(path), row);
                    }
                });
    }

    private TreeAnswer set(TreeCommand.Set set, TreeRows rows) {
        String path = TreePath.clean(set.path());
        TreeNode previous = null;
        switch (find(path)) {
            case Found found -> previous = found.node();
            case Refusal refusal -> {
                if (set.refresh() || refusal.error() != TreeError.KEY_NOT_FOUND) {
                    return refusal;
                }
            }
        }
        if (READ_ONLY.contains(path)) {
            return refusal(TreeError.ROOT_IS_READ_ONLY, TreePath.ROOT);
        }
        if (previous instanceof TreeNode.Directory) {
            return refusal(TreeError.NOT_A_FILE, path);
        }
        String value = set.refresh() ? value(previous) : set.value();
        TreeNode made = made(set.directory(), value, set.expires());
        return put(Action.SET, path, made, previous, set.refresh(), set.time(), rows);
    }

    private TreeAnswer create(TreeCommand.Create create, TreeRows rows) {
        String path = TreePath.clean(create.path());
        if (create.inOrder()) {
            path = TreePath.child(path, "%020d".formatted(index() + 1));
        }
        if (READ_ONLY.contains(path)) {
            return refusal(TreeError.ROOT_IS_READ_ONLY, TreePath.ROOT);
        }
        return switch (find(path)) {
            case Found there -> refusal(TreeError.KEY_EXISTS, path);
            case Refusal refusal when refusal.error() != TreeError.KEY_NOT_FOUND -> refusal;
            case Refusal missing -> {
                TreeNode made = made(create.directory(), create.value(), create.expires());
                yield put(Action.CREATE, path, made, null, false, create.time(), rows);
            }
        };
    }

    private TreeNode made(boolean directory, String value, long expires) {
        long index = index() + 1;
        long end = expires < EARLIEST_END ? 0 : expires;
        return directory
                ? new TreeNode.Directory(Children.NONE, end, index, index)
                : new TreeNode.File(value, end, index, index);
    }

    private TreeAnswer update(TreeCommand.Update update, TreeRows rows) {
        String path = TreePath.clean(update.path());
        if (READ_ONLY.contains(path)) {
            return refusal(TreeError.ROOT_IS_READ_ONLY, TreePath.ROOT);
        }
        if (!(find(path) instanceof Found(var found, var node, var index))) {
            return find(path);
        }
        if (node instanceof TreeNode.Directory && !update.value().isEmpty()) {
            return refusal(TreeError.NOT_A_FILE, path);
        }
        TreeNode changed = changed(node, update.value(), update.refresh(), update.expires());
        return put(Action.UPDATE, path, changed, node, update.refresh(), update.time(), rows);
    }

    private TreeNode changed(TreeNode node, String value, boolean refresh, long expires) {
        return switch (node) {
            case TreeNode.File file ->
                    new TreeNode.File(
                            refresh ? file.value() : value, expires, index() + 1, file.created());
            // Its index stays, though the event has a new one.
            case TreeNode.Directory directory ->
                    new TreeNode.Directory(
                            directory.children(),
                            expires,
                            directory.modified(),
                            directory.created());
        };
    }

    private TreeAnswer swap(TreeCommand.CompareAndSwap swap, TreeRows rows) {
        String path = TreePath.clean(swap.path());
        if (READ_ONLY.contains(path)) {
            return refusal(TreeError.ROOT_IS_READ_ONLY, TreePath.ROOT);
        }
        return switch (expected(path, swap.expected())) {
            case Found(var found, var node, var index) ->
                    put(
                            Action.COMPARE_AND_SWAP,
                            path,
                            changed(node, swap.value(), swap.refresh(), swap.expires()),
                            node,
                            swap.refresh(),
                            swap.time(),
                            rows);
            case Refusal refusal -> refusal;
        };
    }

    /** The file at a path if it is as expected, or why not. */
    private Lookup expected(String path, TreeCommand.Expected expected) {
        Lookup answer = find(path);
        if (!(answer instanceof Found found)) {
            return answer;
        }
        if (!(found.node() instanceof TreeNode.File file)) {
            return refusal(TreeError.NOT_A_FILE, path);
        }
        String causes = "";
        if (!expected.value().isEmpty() && !expected.value().equals(file.value())) {
            causes = "[" + expected.value() + " != " + file.value() + "]";
        }
        if (expected.index() != 0 && expected.index() != file.modified()) {
            causes += causes.isEmpty() ? "" : " ";
            causes +=
                    "[" + Long.toUnsignedString(expected.index()) + " != " + file.modified() + "]";
        }
        return causes.isEmpty() ? found : refusal(TreeError.COMPARE_FAILED, causes);
    }

    private TreeAnswer delete(TreeCommand.Delete delete, TreeRows rows) {
        String path = TreePath.clean(delete.path());
        if (READ_ONLY.contains(path)) {
            return refusal(TreeError.ROOT_IS_READ_ONLY, TreePath.ROOT);
        }
        if (!(find(path) instanceof Found(var found, var node, var index))) {
            return find(path);
        }
        if (node instanceof TreeNode.Directory directory && !delete.recursive()) {
            if (!delete.directory()) {
                return refusal(TreeError.NOT_A_FILE, path);
            }
            if (!directory.children().isEmpty()) {
                return refusal(TreeError.DIRECTORY_NOT_EMPTY, path);
            }
        }
        return remove(Action.DELETE, path, node, delete.time(), rows);
    }

    private TreeAnswer delete(TreeCommand.CompareAndDelete delete, TreeRows rows) {
        String path = TreePath.clean(delete.path());
        return switch (expected(path, delete.expected())) {
            case Found(var found, var node, var index) ->
                    remove(Action.COMPARE_AND_DELETE, path, node, delete.time(), rows);
            case Refusal refusal -> refusal;
        };
    }

    private TreeAnswer expire(long time, TreeRows rows) {
        int expired = 0;
        for (Optional<String> path = nodes.endedBy(time);
                path.isPresent();
                path = nodes.endedBy(time)) {
            if (find(path.get()) instanceof Found(var found, var node, var index)) {
                remove(Action.EXPIRE, found, node, time, rows);
            }
            expired++;
        }
        statistics.countExpired(expired);
        return new Expired(expired, index());
    }

    private Refusal refusal(TreeError error, String cause) {
        return new Refusal(error, cause, index());
    }

    private static String value(TreeNode node) {
        return node instanceof TreeNode.File file ? file.value() : "";
    }

    private Change put(
            Action action,
            String path,
            TreeNode node,
            TreeNode previous,
            boolean silent,
            long time,
            TreeRows rows) {
        long index = index() + 1;
        nodes.put(path, node, index, rows);
        TreeNode before = previous == null ? null : previous.bare();
        return tell(new Change(action, path, node.bare(), before, silent, time, index), null, rows);
    }

    private Change remove(Action action, String path, TreeNode node, long time, TreeRows rows) {
        nodes.remove(path, node, rows);
        Change change = new Change(action, path, null, node.bare(), false, time, index() + 1);
        return tell(change, node, rows);
    }

    private Change tell(Change change, TreeNode removed, TreeRows rows) {
        rows.put(
                TreeRows.Table.EVENTS,
                TreeCodec.key(change.index()),
                TreeCodec.encode(change, nodes.sum()));
        synchronized (events) {
            published = new Published(nodes.root(), change.index());
            nextEnd = nodes.nextEnd();
            events.add(change, nodes.sum(), removed);
        }
        return change;
    }

    /** Ends all watches. */
    public void close() {
        events.close();
    }
}
