// Operations on all keys with a prefix.
import { rpc } from './api.js';
import { prefixEnd } from './text.js';

const SAMPLE_KEYS = 5;

/** Returns the key range of a prefix in the form of the v3 API. The empty prefix selects all keys. */
export const rangeOf = prefix => ({ key: btoa(prefix || '\0'), range_end: btoa(prefixEnd(prefix)) });

/** Returns {count, firstKeys, revision} for the keys with a prefix. */
export async function countKeys(prefix, signal) {
  const request = { ...rangeOf(prefix), keys_only: true, limit: SAMPLE_KEYS };
  const { header, kvs = [], count = 0 } = await rpc('kv/range', request, signal);
  return { count: +count, firstKeys: kvs.map(kv => atob(kv.key)), revision: +header.revision };
}

/**
 * Deletes the keys with a prefix in one transaction, unless one of them was created after the revision at which
 * they were counted. Returns {count, revision}, or null if nothing was deleted for that reason.
 */
export async function deleteKeys(prefix, countedRevision) {
  if (!prefix) throw new Error('Enter a prefix.');
  const { succeeded, header, responses } = await rpc('kv/txn', {
    compare: [{ ...rangeOf(prefix), target: 'CREATE', result: 'LESS', create_revision: countedRevision + 1 }],
    success: [{ request_delete_range: rangeOf(prefix) }],
  });
  if (!succeeded) return null;
  return { count: +(responses[0].response_delete_range.deleted ?? 0), revision: +header.revision };
}
