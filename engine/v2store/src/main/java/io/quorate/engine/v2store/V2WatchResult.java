package io.quorate.engine.v2store;

/** What becomes of the wish to wait for changes: a watch, or why there is none. */
public sealed interface V2WatchResult permits V2Watcher, V2Result.Rejection {}
