package io.quorate.engine.formats.bbolt;

import java.io.IOException;
import java.io.OutputStream;

/**
 * Writes a bbolt file of any size while buffering only a few pages. The meta pages at the start of
 * the file refer to its end, and a sender must announce the size up front, so the content is read
 * twice: once to compute the layout from the keys and the lengths of the values, and once to write
 * it. Not thread-safe.
 */
public final class BoltWriter {
    private final BoltContent content;
    private final long rootPageId;
    private final long pageCount;

    private BoltWriter(BoltContent content, long rootPageId, long pageCount) {
        this.content = content;
        this.rootPageId = rootPageId;
        this.pageCount = pageCount;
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
        long rootPageId = layout.finish();
        return new BoltWriter(content, rootPageId, pageSink.allocatedPageCount());
    }

    /** Returns the size of the file in bytes, a multiple of the page size. */
    public long sizeInBytes() {
        return pageCount * BoltFormat.PAGE_BYTES;
    }

    /**
     * Writes the file in a second pass over the content. Each write consists of whole pages.
     *
     * @throws IllegalStateException if the content differs from the first pass
     */
    public void writeTo(OutputStream out) throws IOException {
        PageSink pageSink = new StreamingPageSink(out, rootPageId, pageCount);
        FileLayout layout = new FileLayout(pageSink);
        content.writeTo(layout);
        if (layout.finish() != rootPageId || pageSink.allocatedPageCount() != pageCount) {
            throw new IllegalStateException(
                    "the content changed between passes: "
                            + pageSink.allocatedPageCount()
                            + " pages instead of "
                            + pageCount
                            + "; read it from a single view");
        }
    }
}
