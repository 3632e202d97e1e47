// Reads and writes of a single key. A version is {value, revision, created, lease}.
import { rpc } from './api.js';

/** The version of a key that does not exist. */
export const ABSENT = { value: '', revision: 0 };

const version = ({ kvs: [kv] = [] }) =>
  kv ? { value: atob(kv.value ?? ''), revision: +kv.mod_revision, created: +kv.create_revision, lease: kv.lease } : ABSENT;

/** Performs a serializable read, which works without a leader. Revision 0 means the current revision. */
export const read = async (name, revision, signal) =>
  version(await rpc('kv/range', { key: btoa(name), revision, serializable: true }, signal));

/**
 * Writes the value, or deletes the key if the value is null, provided that the key still has the expected version. Preserves the lease.
 * Returns the new version. On a conflict, throws an error whose `latest` property is the current version.
 */
export async function compareAndSwap(name, expected, value) {
  const key = btoa(name);
  const response = await rpc('kv/txn', {
    compare: [{ key, target: 'MOD', result: 'EQUAL', mod_revision: expected.revision }],
    success: [value === null ? { request_delete_range: { key } } : { request_put: { key, value: btoa(value), lease: expected.lease } }],
    failure: [{ request_range: { key } }],
  });
  if (!response.succeeded) return settleConflict(expected, value, version(response.responses[0].response_range));
  const revision = +response.header.revision;
  return value === null ? ABSENT : { created: revision, ...expected, value, revision };
}

/**
 * Throws the error for a failed comparison. If the key is as intended, returns its version instead, because the response
 * to an earlier attempt can be lost.
 */
export function settleConflict(expected, value, latest) {
  const isSameKind = expected.revision || (latest.lease === expected.lease && !latest.ttl && !latest.children);
  if (isSameKind && value === (latest.revision ? latest.value : null)) return latest;
  const change = latest.revision ? 'has changed since it was loaded' : 'has expired or been deleted';
  throw Object.assign(new Error(`This key ${expected.revision ? change : 'already exists'}, so nothing was written.`), { latest });
}
