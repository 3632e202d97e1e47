// Reading and changing one key. A version is {value, revision, created, lease}.
import { call } from './api.js';

/** The version of a key that is not there. */
export const ABSENT = { value: '', revision: 0 };

const version = ({ kvs: [kv] = [] }) =>
  kv ? { value: atob(kv.value ?? ''), revision: +kv.mod_revision, created: +kv.create_revision, lease: kv.lease } : ABSENT;

/** Reads from this member, so it works without a leader too. The revision 0 is now. */
export const read = async (name, revision, signal) =>
  version(await call('kv/range', { key: btoa(name), revision, serializable: true }, signal));

/**
 * Puts a value, or deletes for null, if the key is still the version that the person has seen. It keeps its lease. Otherwise it throws
 * an error whose `theirs` is the version of now. The console changes keys in no other way.
 */
export async function swap(name, seen, value) {
  const key = btoa(name);
  const answer = await call('kv/txn', {
    compare: [{ key, target: 'MOD', result: 'EQUAL', mod_revision: seen.revision }],
    success: [value === null ? { request_delete_range: { key } } : { request_put: { key, value: btoa(value), lease: seen.lease } }],
    failure: [{ request_range: { key } }],
  });
  if (answer.succeeded) return;
  const theirs = version(answer.responses[0].response_range);
  const what = seen.revision ? `Somebody has ${theirs.revision ? 'changed' : 'deleted'} this key meanwhile` : 'This key exists already';
  throw Object.assign(new Error(`${what}, so nothing was written.`), { theirs });
}
