package io.quorate.engine.v2store;

/** The result of starting a watch: a watcher, or an error. */
public sealed interface V2WatchResult permits V2Watcher, V2Result.Rejection {}
