// Re-exports Preact and defines the hooks that all screens share.
import { html, useEffect, useLayoutEffect, useMemo, useState } from '../lib/standalone.module.js';
import { query } from './api.js';
import { hex } from './text.js';

export * from '../lib/standalone.module.js';

/** Returns the URL fragment for a screen and an optional key or prefix. */
export const link = (screen, keyOrPrefix) => `#${screen}${keyOrPrefix ? '=' + keyOrPrefix.replace(/[^\w/.-]/g, c => `%${hex(c)}`) : ''}`;
export const navigate = (screen, keyOrPrefix) => location.assign(link(screen, keyOrPrefix));

export function useRoute() {
  const [hash, setHash] = useState(location.hash);
  useEvent('hashchange', () => setHash(location.hash));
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
 * Calls load(signal) and returns {data, error, reload}. Results for earlier inputs are discarded. If pollMillis is set, polls at
 * that interval while the tab is visible.
 */
export function useQuery(load, inputs, pollMillis) {
  const result = useMemo(() => ({}), inputs);
  const [attempt, setAttempt] = useState();
  const [, redraw] = useState();
  useTask(async signal => {
    while (!signal.aborted) {
      const outcome = await load(signal).then(data => ({ data, error: null }), error => ({ error }));
      if (signal.aborted) return;
      Object.assign(result, outcome);
      redraw({});
      if (!pollMillis) return;
      do await sleep(pollMillis);
      while (document.hidden);
    }
  }, [result, attempt]);
  const reload = () => {
    result.error = null;
    setAttempt({});
  };
  useEvent('login', () => result.error && reload());
  return { ...result, reload };
}

/** Like useQuery, for a paginated query. more() appends the next page, and a new reloadKey reloads all pages. */
export function usePagedQuery(name, body, reloadKey) {
  const id = JSON.stringify(body);
  const loaded = useMemo(() => ({ pageCount: 1, pages: [], reloadKey }), [id]);
  const result = useQuery(async signal => {
    const { pages } = loaded;
    while (pages.length < loaded.pageCount && pages.at(-1)?.next !== null) {
      pages.push(await query(name, { ...body, from: pages.at(-1)?.next }, signal));
    }
    return { ...pages.at(-1), rows: pages.flatMap(page => page.rows) };
  }, [id]);
  useEffect(() => {
    if (loaded.reloadKey === reloadKey) return;
    Object.assign(loaded, { reloadKey, pages: [] });
    result.reload();
  }, [reloadKey]);
  const more = () => {
    loaded.pageCount++;
    result.reload();
  };
  return { ...result, more };
}

/** Tracks an action that the user starts. Returns {run, busy, result, error}. */
export function useAction(action) {
  const [state, setState] = useState({});
  const run = async argument => {
    argument?.preventDefault?.();
    setState({ busy: true });
    setState(await action(argument).then(result => ({ result }), error => ({ error })));
  };
  return { ...state, run };
}

/** Returns [dialog, open]. open(Dialog, props) shows a dialog, and onClosed is called when it has closed. */
export function useDialog(onClosed) {
  const [current, setCurrent] = useState();
  const close = () => {
    setCurrent();
    onClosed();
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
