package io.quorate.engine.v2store;

import java.util.ArrayDeque;
import java.util.Deque;

/** Paths: names with a slash before each; the root is a slash alone. */
public final class V2Path {
    public static final String ROOT = "/";

    /** Maximum length of a new key, in characters, not counting {@link V2Store#KEYS_ROOT}. */
    public static final int MAX_KEY_CHARS = 8 << 10;

    /**
     * Maximum number of segments in a new key. Each segment is a node that stores its whole path,
     * so the cost of a key is its length times its depth.
     */
    public static final int MAX_KEY_SEGMENTS = 1000;

    private V2Path() {}

    /** The shortest path of the same meaning: no empty name, no {@code .}, no {@code ..}. */
    public static String clean(String path) {
        if (isClean(path)) return path;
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
    private static boolean isClean(String path) {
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
    static boolean isHidden(String ancestor, String path) {
        return path.length() > ancestor.length()
                && path.indexOf("/_", ancestor.equals(ROOT) ? 0 : ancestor.length()) >= 0;
    }

    /** Whether a path lies below a directory. */
    static boolean isDescendant(String path, String directory) {
        return path.startsWith(directory.equals(ROOT) ? ROOT : directory + "/");
    }
}
