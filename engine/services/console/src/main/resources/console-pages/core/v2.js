// Requests to the member's v2 API. Paths and values are byte strings, and a version is {value, revision, ttl}.
import { readJson, send } from './http.js';
import { ABSENT, settleConflict } from './store.js';
import { fromText, hex, size, toText } from './text.js';

/** The v2 API has no pagination. */
const RESPONSE_BYTES_MAX = 16 << 20;
const TOO_LARGE = `This directory is larger than ${size(RESPONSE_BYTES_MAX)}. Enter the path of one of its children.`;
const KEY_NOT_FOUND = 100;
const CONFLICTS = [KEY_NOT_FOUND, 101, 105];

// The v2 API does not accept tokens. Like the token, its credentials are held only in memory.
let authorization = '';
addEventListener('userchange', () => (authorization = ''));

export const hasCredentials = () => authorization !== '';

export function setCredentials(user, password) {
  authorization = `Basic ${btoa(fromText(`${user}:${password}`))}`;
}

export const segmentsOf = path => path.split('/').filter(Boolean);

const encode = bytes => bytes.replace(/[^\w.-]/g, c => `%${hex(c)}`);

async function request(method, path, parameters, signal) {
  const segments = segmentsOf(path);
  // The browser would resolve these, and send the credentials to an endpoint outside /v2/keys.
  if (segments.includes('.') || segments.includes('..')) throw new Error('A path cannot contain "." or ".." segments.');
  const form = Object.entries(parameters).map(([name, value]) => `${name}=${encode(String(value))}`).join('&');
  const hasBody = method === 'PUT';
  const response = await send(`../v2/keys/${segments.map(encode).join('/')}${form && !hasBody ? `?${form}` : ''}`, {
    method,
    headers: { 'Content-Type': 'application/x-www-form-urlencoded', ...(authorization && { authorization }) },
    body: hasBody ? form : undefined,
    cache: 'no-store',
    redirect: 'error',
    signal,
  });
  if (response.ok) return (await readJson(response, RESPONSE_BYTES_MAX, TOO_LARGE)).node;
  const { errorCode, message, cause } = await readJson(response).catch(() => ({}));
  const text = `${message ?? `The v2 API returned HTTP status ${response.status}.`}${cause ? ` (${cause})` : ''}`;
  throw Object.assign(new Error(text), { status: response.status, errorCode });
}

const version = ({ dir, nodes = [], value = '', modifiedIndex, expiration, ttl = 0 }) =>
  ({ value: fromText(value), revision: modifiedIndex, ttl: expiration && Math.max(1, ttl), children: dir && nodes });

/** Returns the version of a key, or ABSENT. A directory also has `children`, which are nodes of the v2 API. */
export async function read(path, signal) {
  try {
    return version(await request('GET', path, {}, signal));
  } catch (error) {
    if (error.errorCode === KEY_NOT_FOUND) return ABSENT;
    throw error;
  }
}

/** Like compareAndSwap in store.js. Preserves the remaining TTL, which a plain v2 write would remove. */
export async function compareAndSwap(path, expected, value) {
  if (value !== null && toText(value.replace(/[\0-\x1f]/g, ' ')) === null) {
    throw new Error('A v2 value must be valid UTF-8.');
  }
  const condition = expected.revision ? { prevIndex: expected.revision } : { prevExist: false };
  const ttl = expected.ttl && (await read(path)).ttl;
  try {
    if (value !== null) return version(await request('PUT', path, { ...condition, value, ...(ttl && { ttl }) }));
    await request('DELETE', path, condition);
    return ABSENT;
  } catch (error) {
    if (!CONFLICTS.includes(error.errorCode)) throw error;
    return settleConflict(expected, value, await read(path));
  }
}

export async function deleteDirectory(path) {
  await request('DELETE', path, { dir: true, recursive: true });
}
