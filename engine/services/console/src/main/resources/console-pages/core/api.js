// Requests to the member. The auth token is held only in this variable, never in a cookie, web storage or a URL.
// The window gets the event 'expired' when a login is needed, and 'login' after one.
import { readJson, readJsonLines, send } from './http.js';

let token = '';
let authError = null;
// Whether the token has been sent since the session was last refreshed.
let isTokenInUse = false;

/** The timeout of a request whose failure tells the user that the screen is out of date. */
export const PROBE_TIMEOUT_MILLIS = 8000;

// The v3 API returns these errors with status 400, but they require a new login.
const NEEDS_LOGIN = /user name is empty|revision of auth store is old/;
// These errors have a status of 5xx, but the request had no effect.
const REFUSED = /too many requests|out of disk space|exceeds 72 bytes/;
const WRITES = /^(v3\/(?!kv\/range|watch|auth\/authenticate|maintenance\/snapshot)|query\/(revoke-lease|own-password))/;

/** Sends a request. An error has a `status` if the member responded, and is `uncertain` if a write may be applied. */
async function request(path, body, credential, { headers, ...options } = {}) {
  try {
    const response = await send(path, {
      method: 'POST',
      headers: { 'X-Quorate-Console': '1', ...(credential && { Authorization: credential }), ...headers },
      body: JSON.stringify(body),
      ...options,
    });
    if (response.ok) return response;
    const { status } = response;
    const details = await readJson(response).catch(() => ({}));
    const message = details.message ?? details.error?.message ?? `The member returned HTTP status ${status}.`;
    throw Object.assign(new Error(message), { status });
  } catch (error) {
    const isRejected = (error.status < 500 && ![408, 499].includes(error.status)) || REFUSED.test(error.message);
    throw Object.assign(error, { isRejected, uncertain: !isRejected && WRITES.test(path) });
  }
}

/** Sends a request with the user's token, and returns the response if it is successful. The options are those of send. */
export async function post(path, body, signal, options) {
  // Screens keep polling behind the login form. Fail locally, so that the audit log is not filled with rejected requests.
  if (authError) throw authError;
  const sentToken = token;
  isTokenInUse ||= path !== 'query/session';
  try {
    return await request(path, body, token, { signal, ...options });
  } catch (error) {
    if (sentToken === token && !authError && (error.status === 401 || NEEDS_LOGIN.test(error.message))) endSession(error);
    throw error;
  }
}

/** Shows the login form, with the notice if there is one. Requests fail with the error until the next login. */
export function endSession(error, notice) {
  // A JWT that predates a change of roles is still valid for managing users.
  logOut(error).catch(() => {});
  dispatchEvent(new CustomEvent('expired', { detail: notice }));
}

/** Sends one of the console's own queries. */
export const query = async (name, body = {}, signal, options) => readJson(await post(`query/${name}`, body, signal, options));

/** Calls a unary RPC through etcd's JSON API. */
export const rpc = async (path, body = {}, signal, options) => readJson(await post(`v3/${path}`, body, signal, options));

/** Calls a server-streaming RPC through etcd's JSON API and yields its responses. */
export async function* stream(path, body, signal, options) {
  for await (const { result, error } of readJsonLines(await post(`v3/${path}`, body, signal, options))) {
    if (error) throw new Error(error.message);
    yield result;
  }
}

export const clusterReport = signal => query('cluster', {}, signal, { timeoutMillis: PROBE_TIMEOUT_MILLIS });

/** Returns {auth, hasLeader, lagging}. It sends no token, so it does not keep the session alive. */
export const heartbeat = async signal =>
  readJson(await request('heartbeat', {}, '', { signal, timeoutMillis: PROBE_TIMEOUT_MILLIS }), 1024);

/** Returns the session with the user's current roles. Returns null on an idle page, whose token must be left to expire. */
export async function refreshSession() {
  if (token && !isTokenInUse) return null;
  isTokenInUse = false;
  return query('session');
}

/**
 * Logs in, or continues anonymously if there are no credentials. The token is not used until its user is known,
 * because the open screen may belong to another user. onSession(session) is called first.
 */
export async function logIn(credentials, onSession) {
  const newToken = credentials && (await readJson(await request('v3/auth/authenticate', credentials))).token;
  onSession(await readJson(await request('query/session', {}, newToken)));
  token = newToken ?? '';
  authError = null;
  dispatchEvent(new Event('login'));
}

/**
 * Discards and revokes the token. Throws a warning for the user if this member cannot revoke it on all members.
 * Returns a notice if this member had already rejected it.
 * Requests fail with the given error until the next login.
 */
export async function logOut(reason = Object.assign(new Error('You have logged out.'), { status: 401 })) {
  const oldToken = token;
  token = '';
  authError = reason;
  if (!oldToken) return;
  const options = { keepalive: true, timeoutMillis: PROBE_TIMEOUT_MILLIS };
  let isEverywhere;
  try {
    isEverywhere = await readJson(await request('query/logout', {}, oldToken, options));
  } catch (error) {
    // Simple tokens expire on each member separately.
    if (error.status === 401) return 'Your session had already ended on this member.';
    throw new Error('This page has discarded its token, but the cluster has not confirmed that it is revoked.');
  }
  if (!isEverywhere) {
    throw new Error('Only this member has revoked the token, until it restarts, because the protocol version of the cluster is below 4.');
  }
}
