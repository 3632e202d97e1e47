// Re-exports Preact and defines the hooks that all screens share.
import { html, useEffect, useLayoutEffect, useMemo, useState } from '../lib/standalone.module.js';
import { query } from './api.js';
import { discardDrafts, hasDrafts } from './drafts.js';
import { hex } from './text.js';

export * from '../lib/standalone.module.js';

const DEBOUNCE_MILLIS = 200;

/** How often a screen looks for changes, and how soon it repeats a query during an outage. */
export const POLL_MILLIS = 3000;

/** Returns the URL fragment for a screen and an optional key or prefix. */
export const link = (screen, keyOrPrefix) => `#${screen}${keyOrPrefix ? '=' + keyOrPrefix.replace(/[^\w/.-]/g, c => `%${hex(c)}`) : ''}`;
export const navigate = (screen, keyOrPrefix) => location.assign(link(screen, keyOrPrefix));

/** Returns {screen, keyOrPrefix}. If a navigation would lose a draft, it is undone and onBlocked(proceed) is called. */
export function useRoute(onBlocked) {
  const [hash, setHash] = useState(location.hash);
  useEvent('hashchange', () => {
    if (!hasDrafts()) return setHash(location.hash);
    const target = location.hash;
    history.pushState(null, '', hash || '#');
    onBlocked(() => {
      discardDrafts();
      location.assign(target || '#');
    });
  });
  const [, screen, keyOrPrefix] = hash.match(/^#?(\w*)=?(.*)/);
  return { screen, keyOrPrefix: keyOrPrefix.replace(/%([\da-f]{2})/gi, (_, code) => String.fromCharCode(parseInt(code, 16))) };
}

export function useEvent(name, listener) {
  useLayoutEffect(() => {
    addEventListener(name, listener);
    return () => removeEventListener(name, listener);
  });
}

export const sleep = millis => new Promise(resolve => setTimeout(resolve, millis));

/** Runs a task, and aborts its signal when the inputs change or the component unmounts. */
export function useTask(task, inputs) {
  useLayoutEffect(() => {
    const controller = new AbortController();
    task(controller.signal);
    return () => controller.abort();
  }, inputs);
}

/**
 * Calls load(signal) and returns {data, error, reload, replace}. Results for earlier inputs are discarded. If pollMillis is set,
 * polls at that interval while the tab is visible. Otherwise, it repeats only a call that has failed because of an outage.
 * After an error, the last data is kept, unless it is gone or the user may no longer see it.
 * replace(data) shows data that the caller knows to be newer, and reloads.
 */
export function useQuery(load, inputs, pollMillis) {
  const result = useMemo(() => ({}), inputs);
  const [attempt, setAttempt] = useState();
  const [, redraw] = useState();
  useTask(async signal => {
    while (!signal.aborted) {
      const outcome = await load(signal).then(data => ({ data, error: null }), error => ({ error }));
      if (signal.aborted) return;
      Object.assign(result, outcome, [403, 404].includes(outcome.error?.status) && { data: undefined });
      redraw({});
      if (!pollMillis && !outcome.error?.isUnreachable && outcome.error?.status !== 503) return;
      do await sleep(pollMillis ?? POLL_MILLIS);
      while (document.hidden);
    }
  }, [result, attempt]);
  const reload = () => {
    result.error = null;
    setAttempt({});
  };
  const replace = data => {
    result.data = data;
    reload();
  };
  useEvent('login', reload);
  return { ...result, reload, replace };
}

/**
 * Like useQuery, for a paginated query. more() appends a page. A poll, or a new reloadKey, loads all rows again.
 * A page can be empty if its scan ran out of time, so pages are loaded until there are new rows.
 */
export function usePagedQuery(name, body, reloadKey, pollMillis) {
  const id = JSON.stringify(body);
  const state = useMemo(() => ({ wantedRows: 1, reloadKey }), [id]);
  const result = useQuery(async signal => {
    let data = state.continueFrom ?? { rows: [] };
    state.continueFrom = null;
    while (data.rows.length < state.wantedRows && data.next !== null) {
      const page = await query(name, { ...body, from: data.next }, signal);
      data = { ...page, rows: [...data.rows, ...page.rows], loadedAt: performance.now() };
    }
    return data;
  }, [id], pollMillis);
  useEffect(() => {
    if (state.reloadKey === reloadKey) return;
    state.reloadKey = reloadKey;
    result.reload();
  }, [reloadKey]);
  const more = () => {
    Object.assign(state, { wantedRows: result.data.rows.length + 1, continueFrom: result.data });
    result.reload();
  };
  return { ...result, more };
}

/** Returns the value once it has stopped changing, so that typing does not send a query for each character. */
export function useDebounced(value) {
  const [settled, setSettled] = useState(value);
  useEffect(() => {
    const timer = setTimeout(() => setSettled(value), DEBOUNCE_MILLIS);
    return () => clearTimeout(timer);
  }, [value]);
  return settled;
}

/** Tracks an action that the user starts. Returns {run, busy, result, error}. */
export function useAction(action) {
  const [state, setState] = useState({});
  const run = async argument => {
    argument?.preventDefault?.();
    setState({ busy: true });
    setState(await action(argument).then(result => ({ result }), error => ({ error })));
  };
  // An expired token may have caused the error.
  useEvent('login', () => state.error && setState({}));
  return { ...state, run };
}

/** Returns [dialog, open]. open(Dialog, props) shows a dialog, and onClosed is called when it has closed. */
export function useDialog(onClosed) {
  const [current, setCurrent] = useState();
  const close = () => {
    setCurrent();
    onClosed?.();
  };
  const dialog = current && html`<${current.Dialog} ...${current.props} onClose=${close} />`;
  return [dialog, (Dialog, props) => setCurrent({ Dialog, props })];
}

/** Returns a signal that is aborted when the component unmounts. */
export function useUnmountSignal() {
  const [controller] = useState(() => new AbortController());
  useLayoutEffect(() => () => controller.abort(), []);
  return controller.signal;
}

export function download(name, parts) {
  const href = URL.createObjectURL(new Blob(parts, { type: 'application/octet-stream' }));
  Object.assign(document.createElement('a'), { href, download: name }).click();
  setTimeout(() => URL.revokeObjectURL(href), 60_000);
}
