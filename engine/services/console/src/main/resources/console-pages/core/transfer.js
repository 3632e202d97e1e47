// Export and import. A file has the layout of `etcdctl get -w json`: {"kvs": [{key, value, lease}]}, in base64.
import { post, rpc } from './api.js';
import { sleep } from './hooks.js';
import { readJson } from './http.js';
import { rangeOf } from './prefix.js';
import { escapeBytes, number, size } from './text.js';

/** The browser holds the whole file in memory. */
export const FILE_BYTES_MAX = 64 << 20;

const PAGE_KEYS = 500;
// A key takes up to two operations, and the default of --max-txn-ops is 128.
const BATCH_KEYS = 50;
const BATCH_BYTES = 512 << 10;
const RETRIES_MAX = 30;
const RETRY_MILLIS = 1000;
const TOO_LARGE = `The export would exceed ${size(FILE_BYTES_MAX)}. Choose a longer prefix, or take a snapshot.`;

/** Repeats a request while it is rejected by a rate limit or by backpressure. Such a request has no effect. */
async function withRetries(send, signal) {
  for (let retries = 0; ; retries++) {
    try {
      return await send();
    } catch (error) {
      if (error.message !== 'etcdserver: too many requests' || retries === RETRIES_MAX) throw error;
      await sleep(RETRY_MILLIS);
      if (signal.aborted) throw error;
    }
  }
}

/** Reads all keys with a prefix at one revision. Returns {parts, count, revision}, where parts make up the file. */
export async function exportKeys(prefix, onProgress, signal) {
  const request = { ...rangeOf(prefix), limit: PAGE_KEYS, revision: 0 };
  const lines = [];
  let bytes = 0;
  for (let more = true; more; ) {
    const response = await withRetries(() => post('v3/kv/range', request, signal), signal);
    const page = await readJson(response, FILE_BYTES_MAX - bytes, TOO_LARGE);
    for (const { key, value = '', lease } of page.kvs ?? []) {
      lines.push(`${lines.length ? ',' : ''}\n${JSON.stringify({ key, value, lease })}`);
      bytes += lines.at(-1).length;
    }
    request.revision ||= page.header.revision;
    more = page.more;
    if (more) request.key = btoa(`${atob(page.kvs.at(-1).key)}\0`);
    onProgress(lines.length);
  }
  const head = `{"header":{"revision":${request.revision}},"count":${lines.length},"kvs":[`;
  return { parts: [head, lines.join(''), '\n]}\n'], count: lines.length, revision: +request.revision };
}

/** Validates a whole file. Returns its entries as {name, value, leased, hasValue}, where name and value are byte strings. */
export async function parseFile(file) {
  if (file.size > FILE_BYTES_MAX) throw new Error(`The file is larger than ${size(FILE_BYTES_MAX)}.`);
  const kvs = await file.text().then(text => JSON.parse(text).kvs).catch(() => {
    throw new Error('The file is incomplete or is not JSON.');
  });
  if (!Array.isArray(kvs) || !kvs.length) {
    throw new Error('The file has no keys. Use an export of the console, or the output of etcdctl get -w json.');
  }
  const names = new Set();
  return kvs.map((kv, index) => {
    const entry = parseEntry(kv, index);
    if (names.has(entry.name)) throw new Error(`The file contains the key ${escapeBytes(entry.name)} twice.`);
    names.add(entry.name);
    return entry;
  });
}

function parseEntry(kv, index) {
  const [name, value] = [kv?.key, kv?.value ?? ''].map(fromBase64);
  if (!name || value === null) throw new Error(`Entry ${number(index + 1)} needs a key and a value in base64.`);
  return { name, value, leased: +(kv.lease ?? 0) !== 0, hasValue: kv.value !== undefined };
}

function fromBase64(text) {
  try {
    return typeof text === 'string' ? atob(text) : null;
  } catch {
    return null;
  }
}

/**
 * Writes entries in order, in one transaction per batch, and stops at the first failure or when the signal is aborted.
 * Never throws. Returns {done, existing, error, uncertain}: the first `done` entries were processed, `existing` of them
 * had a key that already existed, and the outcome of the next `uncertain` entries is unknown.
 */
export async function importKeys(entries, overwrite, onProgress, signal) {
  let done = 0;
  let existing = 0;
  let batchKeys = BATCH_KEYS;
  while (done < entries.length && !signal.aborted) {
    const batch = limitBytes(entries.slice(done, done + batchKeys));
    try {
      existing += await withRetries(() => writeBatch(batch, overwrite), signal);
      done += batch.length;
      onProgress(done);
    } catch (error) {
      if (!error.isRejected) return { done, existing, error, uncertain: batch.length };
      if (batch.length === 1) return { done, existing, error, uncertain: 0 };
      // Smaller batches either satisfy the member's request limits, or identify the key that it rejects.
      batchKeys = Math.ceil(batch.length / 2);
    }
  }
  return { done, existing, uncertain: 0 };
}

function limitBytes(entries) {
  let bytes = 0;
  return entries.filter(({ name, value }, i) => (bytes += 2 * name.length + value.length) <= BATCH_BYTES || i === 0);
}

const ifAbsent = key => [{ key, target: 'CREATE', result: 'EQUAL', create_revision: 0 }];

/** Returns the number of keys that already existed. */
async function writeBatch(entries, overwrite) {
  const success = entries.flatMap(({ name, value }) => {
    const key = btoa(name);
    const put = { request_put: { key, value: btoa(value) } };
    const compare = ifAbsent(key);
    return overwrite ? [{ request_txn: { compare } }, put] : [{ request_txn: { compare, success: [put] } }];
  });
  try {
    const { responses } = await rpc('kv/txn', { success });
    return responses.filter(({ response_txn }) => response_txn && !response_txn.succeeded).length;
  } catch (error) {
    if (entries.length > 1 || error.message !== 'etcdserver: request is too large') throw error;
    return writeLargeValue(entries[0], overwrite);
  }
}

/** The member does not count the condition of a single put towards its size limit. */
async function writeLargeValue({ name, value }, overwrite) {
  const put = { key: btoa(name), value: btoa(value) };
  const { succeeded } = await rpc('kv/txn', { compare: ifAbsent(put.key), success: [{ request_put: put }] });
  if (succeeded) return 0;
  if (overwrite) await rpc('kv/put', put);
  return 1;
}
