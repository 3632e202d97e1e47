// A watch that reconnects, and records every range of changes that it could not get.
import { PROBE_TIMEOUT_MILLIS, rpc, stream } from './api.js';
import { sleep } from './hooks.js';
import { rangeOf } from './prefix.js';
import { ABSENT, read } from './store.js';
import { escapeBytes, excerpt, number, timeOfDay } from './text.js';

export const VALUE_BYTES_MAX = 300;
const ENTRIES_MAX = 2000;
// A member that is cut off is shown as live for at most the sum of these two.
const PROBE_MILLIS = 2000;
const LIVE_TIMEOUT_MILLIS = 2000;
const RETRY_MILLIS = 1000;

export class WatchLog {
  /** The newest changes, as {time, revision, name, value, deleted, searchText}, and gaps, as {time, gap}. */
  entries = [];
  /** The number of changes received, including those that no longer fit into entries. */
  count = 0;
  isLive = false;
  /** Why the watch is not live. */
  error = null;
  #clusterId;
  /** The first revision that has not been received, or 0 before the first connection. */
  #next = 0;
  /** The newest change under the prefix before #next, as {revision, name, version}. It is unknown after a compaction. */
  #newest;

  constructor(prefix) {
    this.prefix = prefix;
  }

  /** Whether the log has a revision to resume at. */
  get hasStarted() {
    return this.#next > 0;
  }

  /** Continues the log until the signal is aborted or the user lacks permission. Calls onChange after each change. */
  async follow(signal, onChange) {
    this.error = null;
    while (!signal.aborted) {
      const connection = new AbortController();
      const connectionSignal = AbortSignal.any([signal, connection.signal]);
      const error = await this.#connect(connectionSignal, onChange).catch(error => error);
      connection.abort();
      if (signal.aborted) return;
      Object.assign(this, { isLive: false, error });
      onChange();
      if (error?.status === 403) return;
      await sleep(RETRY_MILLIS);
    }
  }

  async #connect(signal, onChange) {
    const { cluster_id, revision } = await this.#probe(signal, PROBE_TIMEOUT_MILLIS);
    const isRestored = this.hasStarted
      && (cluster_id !== this.#clusterId || +revision < this.#next - 1 || (await this.#isHistoryRewritten(signal)));
    if (isRestored || !this.hasStarted) {
      const newest = await this.#findNewest(+revision, signal);
      const version = newest.name && (await read(newest.name, +revision, signal));
      if (isRestored) this.#addGap('The cluster was restored or replaced. Earlier changes may be undone, and others may be missing.');
      this.#clusterId = cluster_id;
      this.#next = +revision + 1;
      this.#newest = { ...newest, version };
    }
    await Promise.race([this.#receive(signal, onChange), this.#probeRepeatedly(signal)]);
  }

  /** Returns {name, revision} of the key under the prefix that was the last to be written at a revision. */
  async #findNewest(revision, signal) {
    const request = { ...rangeOf(this.prefix), revision, sort_target: 'MOD', sort_order: 'DESCEND', limit: 1, keys_only: true };
    const { kvs: [kv] = [] } = await rpc('kv/range', request, signal);
    return kv ? { name: atob(kv.key), revision: +kv.mod_revision } : { revision: 0 };
  }

  /** A restore can keep the cluster ID and use revisions again. The store then has another past than this log. */
  async #isHistoryRewritten(signal) {
    if (!this.#newest) return false;
    const { revision, name, version } = this.#newest;
    try {
      if ((await this.#findNewest(this.#next - 1, signal)).revision > revision) return true;
      const stored = name && (await read(name, this.#next - 1, signal));
      return stored?.revision !== version?.revision || stored?.value !== version?.value;
    } catch (error) {
      // The watch reports the changes that a compaction has taken.
      if (/has been compacted/.test(error.message)) return false;
      throw error;
    }
  }

  /** A linearizable read. It fails without a quorum, a valid token or the permission, all of which a silent stream can hide. */
  async #probe(signal, timeoutMillis) {
    const key = btoa(this.prefix || '\0');
    return (await rpc('kv/range', { key, count_only: true }, signal, { timeoutMillis })).header;
  }

  async #probeRepeatedly(signal) {
    for (;;) await sleep(PROBE_MILLIS).then(() => this.#probe(signal, LIVE_TIMEOUT_MILLIS));
  }

  async #receive(signal, onChange) {
    const create_request = { ...rangeOf(this.prefix), start_revision: this.#next, progress_notify: true };
    for await (const response of stream('watch', { create_request }, signal, { timeoutMillis: 0 })) {
      const { header, created, events = [], canceled, cancel_reason, compact_revision } = response;
      if (signal.aborted) return;
      if (compact_revision) {
        // A compaction can also remove the deletions of its own revision.
        this.#addGap(`Changes from revision ${number(this.#next)} to ${number(compact_revision)} may be missing: they were compacted, or the cluster was restored.`);
        this.#next = +compact_revision;
        this.#newest = undefined;
        return;
      }
      if (canceled) {
        const isDenied = /permission denied/.test(cancel_reason);
        throw Object.assign(new Error(isDenied ? 'etcdserver: permission denied' : cancel_reason), isDenied && { status: 403 });
      }
      Object.assign(this, { isLive: true, error: null });
      if (events.length) this.#addChanges(events);
      else if (!created) this.#next = Math.max(this.#next, +header.revision + 1);
      onChange();
    }
    throw new Error('The member closed the watch.');
  }

  #addChanges(events) {
    this.count += events.length;
    const last = events.at(-1);
    const revision = +last.kv.mod_revision;
    const version = last.type === 'DELETE' ? ABSENT : { value: atob(last.kv.value ?? ''), revision };
    this.#next = revision + 1;
    this.#newest = { revision, name: atob(last.kv.key), version };
    this.#add(events.slice(-ENTRIES_MAX).map(({ type, kv }) => {
      const name = atob(kv.key);
      const value = excerpt(atob((kv.value ?? '').slice(0, 2 * VALUE_BYTES_MAX)), VALUE_BYTES_MAX);
      const searchText = `${escapeBytes(name)} ${value}`.toLowerCase();
      return { name, value, searchText, revision: +kv.mod_revision, deleted: type === 'DELETE' };
    }));
  }

  #addGap(gap) {
    this.#add([{ gap }]);
  }

  #add(entries) {
    const time = timeOfDay(new Date());
    this.entries = [...this.entries, ...entries.map(entry => ({ ...entry, time }))].slice(-ENTRIES_MAX);
  }
}
