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
 * On a conflict, throws an error whose `latest` property is the current version.
 */
export async function compareAndSwap(name, expected, value) {
  const key = btoa(name);
  const response = await rpc('kv/txn', {
    compare: [{ key, target: 'MOD', result: 'EQUAL', mod_revision: expected.revision }],
    success: [value === null ? { request_delete_range: { key } } : { request_put: { key, value: btoa(value), lease: expected.lease } }],
    failure: [{ request_range: { key } }],
  });
  if (response.succeeded) return;
  const latest = version(response.responses[0].response_range);
  const reason = expected.revision ? `Another client has ${latest.revision ? 'modified' : 'deleted'} this key` : 'This key already exists';
  throw Object.assign(new Error(`${reason}, so nothing was written.`), { latest });
}
