// Calls to the member. The token is in this variable and nowhere else: not in a cookie, a storage or a URL.
let token = '';
let refusal = null;
let loggedOut = () => {};

// The v3 API gives these the status 400, yet only a new login helps.
const NEEDS_LOGIN = /user name is empty|revision of auth store is old/;

async function post(path, body, signal) {
  // Screens go on asking behind the login, and each refusal would stand in the audit log.
  if (refusal && path !== 'v3/auth/authenticate') throw refusal;
  const shown = token;
  const headers = { 'X-Quorate-Console': '1', ...(token && { Authorization: token }) };
  const response = await fetch(path, { method: 'POST', headers, body: JSON.stringify(body), signal }).catch(() => {
    throw new Error('The member does not answer. See that it runs, or open the console of another member.');
  });
  if (response.ok) return response;
  const answer = await response.json().catch(() => ({ message: `The member answered ${response.status}.` }));
  const error = Object.assign(new Error(answer.message ?? answer.error?.message), { status: response.status });
  if (shown === token && (error.status === 401 || NEEDS_LOGIN.test(error.message))) {
    token = '';
    refusal = error;
    loggedOut();
  }
  throw error;
}

/** Asks one of the console's own questions, which only read. */
export const ask = async (question, body = {}, signal) => (await post(`ask/${question}`, body, signal)).json();

/** Makes a call of etcd's JSON API. */
export const call = async (path, body = {}, signal) => (await post(`v3/${path}`, body, signal)).json();

/** Yields the answers of a call of etcd's JSON API that has many. */
export async function* stream(path, body, signal) {
  const reader = (await post(`v3/${path}`, body, signal)).body.pipeThrough(new TextDecoderStream()).getReader();
  let rest = '';
  for (let part = await reader.read(); !part.done; part = await reader.read()) {
    const lines = (rest + part.value).split('\n');
    rest = lines.pop();
    for (const line of lines) {
      const { result, error } = JSON.parse(line);
      if (error) throw new Error(error.message);
      yield result;
    }
  }
}

export async function logIn(name, password) {
  token = (await call('auth/authenticate', { name, password })).token;
  refusal = null;
}

export function whenLoggedOut(listener) {
  loggedOut = listener;
}
