package io.quorate.engine.formats.bbolt;

import java.io.IOException;
import java.io.OutputStream;

/**
 * Writes a bbolt file of any size while buffering only a few pages. The meta pages at the start of
 * the file refer to its end, and a sender must announce the size up front, so the content is read
 * twice: once to compute the layout and once to write it. Not thread-safe.
 */
public final class BoltWriter {
    private final BoltContent content;
    private final long root;
    private final long pages;

    private BoltWriter(BoltContent content, long root, long pages) {
        this.content = content;
        this.root = root;
        this.pages = pages;
    }

    /**
     * Computes the layout of the file in a first pass over the content.
     *
     * @throws IllegalArgumentException if a key or bucket name is empty or out of order
     */
    public static BoltWriter plan(BoltContent content) throws IOException {
        PageSink pageSink = new PageSink.Counting();
        FileLayout layout = new FileLayout(pageSink);
        content.writeTo(layout);
        long root = layout.finish();
        return new BoltWriter(content, root, pageSink.count());
    }

    /** Returns the size of the file in bytes, a multiple of the page size. */
    public long sizeInBytes() {
        return pages * BoltFormat.PAGE_BYTES;
    }

    /**
     * Writes the file in a second pass over the content. Each write consists of whole pages.
     *
     * @throws IllegalStateException if the content differs from the first pass
     */
    public void writeTo(OutputStream out) throws IOException {
        PageSink pageSink = new StreamingPageSink(out, root, pages);
        FileLayout layout = new FileLayout(pageSink);
        content.writeTo(layout);
        if (layout.finish() != root || pageSink.count() != pages) {
            throw new IllegalStateException(
                    "the content changed between passes: "
                            + pageSink.count()
                            + " pages instead of "
                            + pages
                            + "; read it from a single view");
        }
    }
}
