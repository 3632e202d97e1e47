package io.quorate.engine.v2store;

import java.util.ArrayDeque;
import java.util.Deque;

/**
 * Utilities for v2 store paths. Each segment is preceded by a slash, and the root is a single
 * slash.
 */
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

    /** Normalizes a path by resolving {@code .} and {@code ..} and removing empty segments. */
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

    /**
     * Fast path: returns whether the path is absolute and no segment is empty or starts with a dot.
     */
    private static boolean isClean(String path) {
        for (int slash = path.indexOf('/'); slash >= 0; slash = path.indexOf('/', slash + 1)) {
            if (slash + 1 == path.length()) return false;
            char first = path.charAt(slash + 1);
            if (first == '/' || first == '.') return false;
        }
        return path.startsWith(ROOT);
    }

    /** Returns the path of a directory's child. */
    public static String child(String directory, String name) {
        return directory.equals(ROOT) ? ROOT + name : directory + "/" + name;
    }

    /** Returns whether a node with this name is omitted from directory listings. */
    public static boolean isHidden(String name) {
        return name.startsWith("_");
    }

    /** Returns whether a path has a hidden segment below {@code ancestor}. */
    static boolean isHidden(String ancestor, String path) {
        return path.length() > ancestor.length()
                && path.indexOf("/_", ancestor.equals(ROOT) ? 0 : ancestor.length()) >= 0;
    }

    /** Returns whether a path is below a directory. */
    static boolean isDescendant(String path, String directory) {
        return path.startsWith(directory.equals(ROOT) ? ROOT : directory + "/");
    }
}
