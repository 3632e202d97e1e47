// Preact, and the hooks that all screens share.
import { useEffect, useLayoutEffect, useMemo, useState } from '../lib/standalone.module.js';
import { ask } from './api.js';
import { hex } from './text.js';

export * from '../lib/standalone.module.js';

/** The address of a screen; its subject is a key or a prefix. */
export const link = (screen, subject) => `#${screen}${subject ? '=' + subject.replace(/[^\w/.-]/g, c => `%${hex(c)}`) : ''}`;
export const go = (screen, subject) => location.assign(link(screen, subject));

export function useRoute() {
  const [hash, setHash] = useState(location.hash);
  useEvent('hashchange', () => setHash(location.hash));
  const [, screen, subject] = hash.match(/^#?(\w*)=?(.*)/);
  return { screen, subject: subject.replace(/%([\da-f]{2})/gi, (_, code) => String.fromCharCode(parseInt(code, 16))) };
}

export function useEvent(name, listener) {
  useLayoutEffect(() => {
    addEventListener(name, listener);
    return () => removeEventListener(name, listener);
  });
}

export const pause = millis => new Promise(resolve => setTimeout(resolve, millis));

/** Runs a task, and aborts its signal when the inputs change or the component goes. */
export function useTask(task, inputs) {
  useLayoutEffect(() => {
    const control = new AbortController();
    task(control.signal);
    return () => control.abort();
  }, inputs);
}

/**
 * What load(signal) gives for the inputs, as {data, error, reload}; never what it gave for earlier inputs. With everyMillis it is
 * loaded again and again, but not while the tab is hidden.
 */
export function useAnswer(load, inputs, everyMillis) {
  const answer = useMemo(() => ({}), inputs);
  const [round, setRound] = useState();
  const [, redraw] = useState();
  useTask(async signal => {
    while (!signal.aborted) {
      const outcome = await load(signal).then(data => ({ data, error: null }), error => ({ error }));
      if (signal.aborted) return;
      Object.assign(answer, outcome);
      redraw({});
      if (!everyMillis) return;
      do await pause(everyMillis);
      while (document.hidden);
    }
  }, [answer, round]);
  const reload = () => {
    answer.error = null;
    setRound({});
  };
  return { ...answer, reload };
}

/** As useAnswer for a question with pages: more() adds the next one, and a new stamp loads all of them again. */
export function usePages(question, body, stamp) {
  const id = JSON.stringify(body);
  const loaded = useMemo(() => ({ wanted: 1, pages: [], stamp }), [id]);
  const answer = useAnswer(async signal => {
    const { pages } = loaded;
    while (pages.length < loaded.wanted && pages.at(-1)?.next !== null) {
      pages.push(await ask(question, { ...body, from: pages.at(-1)?.next }, signal));
    }
    return { ...pages.at(-1), rows: pages.flatMap(page => page.rows) };
  }, [id]);
  useEffect(() => {
    if (loaded.stamp === stamp) return;
    Object.assign(loaded, { stamp, pages: [] });
    answer.reload();
  }, [stamp]);
  const more = () => {
    loaded.wanted++;
    answer.reload();
  };
  return { ...answer, more };
}

/** Something that a person starts, as {run, busy, result, error}. */
export function useAction(action) {
  const [state, setState] = useState({});
  const run = async argument => {
    argument?.preventDefault?.();
    setState({ busy: true });
    setState(await action(argument).then(result => ({ result }), error => ({ error })));
  };
  return { ...state, run };
}

export function download(name, parts) {
  const href = URL.createObjectURL(new Blob(parts, { type: 'application/octet-stream' }));
  Object.assign(document.createElement('a'), { href, download: name }).click();
  setTimeout(() => URL.revokeObjectURL(href), 60_000);
}
