package io.quorate.engine.tree;

import java.util.ArrayDeque;
import java.util.Deque;

/** Paths: names with a slash before each; the root is a slash alone. */
public final class TreePath {
    public static final String ROOT = "/";

    /** Maximum length of a new key, in characters, not counting {@link Tree#KEYS}. */
    public static final int KEY_CHARS_MAX = 8 << 10;

    /**
     * Maximum number of segments in a new key. Each segment is a node that stores its whole path,
     * so the cost of a key is its length times its depth.
     */
    public static final int KEY_SEGMENTS_MAX = 1000;

    private TreePath() {}

    /** The shortest path of the same meaning: no empty name, no {@code .}, no {@code ..}. */
    public static String clean(String path) {
        if (isPlain(path)) return path;
        Deque<String> names = new ArrayDeque<>();
        for (String name : path.split("/")) {
            switch (name) {
                case "", "." -> {}
                case ".." -> names.pollLast();
                default -> names.addLast(name);
            }
        }
        return ROOT + String.join("/", names);
    }

    /** Whether no name is empty or begins with a dot, as in nearly all paths. */
    private static boolean isPlain(String path) {
        for (int slash = path.indexOf('/'); slash >= 0; slash = path.indexOf('/', slash + 1)) {
            if (slash + 1 == path.length()) return false;
            char first = path.charAt(slash + 1);
            if (first == '/' || first == '.') return false;
        }
        return path.startsWith(ROOT);
    }

    /** The path of a child. */
    public static String child(String directory, String name) {
        return directory.equals(ROOT) ? ROOT + name : directory + "/" + name;
    }

    /** Whether a directory does not list a node of this name. */
    public static boolean isHidden(String name) {
        return name.startsWith("_");
    }

    /** Whether a node is hidden from a look at a path above it. */
    static boolean isHidden(String above, String path) {
        return path.length() > above.length()
                && path.indexOf("/_", above.equals(ROOT) ? 0 : above.length()) >= 0;
    }

    /** Whether a path lies below a directory. */
    static boolean isBelow(String path, String directory) {
        return path.startsWith(directory.equals(ROOT) ? ROOT : directory + "/");
    }
}
