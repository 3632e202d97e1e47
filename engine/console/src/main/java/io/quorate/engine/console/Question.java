package io.quorate.engine.console;

/** Something that the pages ask and etcd's API cannot answer. It only reads. Thread-safe. */
interface Question {
    /**
     * Answers from this member's own state, in a thread that may wait.
     *
     * @return what {@link Json} can write, and no more than the viewer may know
     */
    Object answer(Inquiry inquiry);
}
