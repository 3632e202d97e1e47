// Requests to the member. The auth token is held only in this variable, never in a cookie, web storage or a URL.
let token = '';
let authError = null;
let logoutListener = () => {};

// The v3 API returns these errors with status 400, but they require a new login.
const NEEDS_LOGIN = /user name is empty|revision of auth store is old/;

/** Like fetch, with an error message for users. */
export const send = (url, options) =>
  fetch(url, options).catch(() => {
    throw new Error('Cannot reach the member. Check that it is running, or open the console of another member.');
  });

/** Parses a JSON response. Stops the download and throws the given message if it is larger than maxBytes. */
export async function readJson(response, maxBytes, tooLargeMessage) {
  const reader = response.body.getReader();
  const chunks = [];
  let bytes = 0;
  for (let chunk = await reader.read(); !chunk.done; chunk = await reader.read()) {
    bytes += chunk.value.length;
    if (bytes > maxBytes) {
      await reader.cancel();
      throw new Error(tooLargeMessage);
    }
    chunks.push(chunk.value);
  }
  return JSON.parse(await new Blob(chunks).text());
}

/** Sends a request with the user's token, and returns the response if it is successful. */
export async function post(path, body, signal, extraHeaders) {
  // Screens keep polling behind the login form. Fail locally, so that the audit log is not filled with rejected requests.
  if (authError && path !== 'v3/auth/authenticate') throw authError;
  const sentToken = token;
  const headers = { 'X-Quorate-Console': '1', ...(token && { Authorization: token }), ...extraHeaders };
  const response = await send(path, { method: 'POST', headers, body: JSON.stringify(body), signal });
  if (response.ok) return response;
  const details = await response.json().catch(() => ({ message: `The member returned HTTP status ${response.status}.` }));
  const error = Object.assign(new Error(details.message ?? details.error?.message), { status: response.status });
  if (sentToken === token && (error.status === 401 || NEEDS_LOGIN.test(error.message))) {
    token = '';
    authError = error;
    logoutListener();
  }
  throw error;
}

/** Sends one of the console's read-only queries. */
export const query = async (name, body = {}, signal) => (await post(`query/${name}`, body, signal)).json();

/** Calls a unary RPC through etcd's JSON API. */
export const rpc = async (path, body = {}, signal) => (await post(`v3/${path}`, body, signal)).json();

/** Calls a server-streaming RPC through etcd's JSON API and yields its responses. */
export async function* stream(path, body, signal, extraHeaders) {
  const reader = (await post(`v3/${path}`, body, signal, extraHeaders)).body.pipeThrough(new TextDecoderStream()).getReader();
  let partialLine = '';
  for (let chunk = await reader.read(); !chunk.done; chunk = await reader.read()) {
    const lines = (partialLine + chunk.value).split('\n');
    partialLine = lines.pop();
    for (const line of lines) {
      const { result, error } = JSON.parse(line);
      if (error) throw new Error(error.message);
      yield result;
    }
  }
}

export async function logIn(name, password) {
  token = (await rpc('auth/authenticate', { name, password })).token;
  authError = null;
  dispatchEvent(new Event('login'));
}

export function onLogout(listener) {
  logoutListener = listener;
}
