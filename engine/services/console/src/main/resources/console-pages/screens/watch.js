import { stream } from '../core/api.js';
import { escapeBytes, fromText, number, pluralize, prefixEnd, timeOfDay, toText } from '../core/text.js';
import { html, navigate, sleep, useEvent, useRef, useState, useTask } from '../core/hooks.js';
import { Badge, Card, ErrorMessage, Heading, KeyLink, Table } from '../components/common.js';

const BUFFERED_EVENTS_MAX = 2000;
const VISIBLE_EVENTS_MAX = 200;
const VALUE_BASE64_MAX = 400;
const REDRAW_MILLIS = 150;

export default function Watch({ session, keyOrPrefix }) {
  // A user with restricted access starts at the first readable prefix.
  const readablePrefix = session.readable.find(span => span.to && prefixEnd(atob(span.from)) === atob(span.to));
  const prefix = keyOrPrefix || atob(readablePrefix?.from ?? '');
  return html`
    <${Heading} title="Watch" description="Live changes to keys. A paused watch resumes without missing events." />
    <div class="contents" key=${prefix}><${Changes} prefix=${prefix} /></div>`;
}

function Changes({ prefix }) {
  const [prefixInput, setPrefixInput] = useState(toText(prefix) ?? '');
  const [filter, setFilter] = useState('');
  const [paused, setPaused] = useState(false);
  const { events, count, live, error } = useWatch(prefix, paused, () => setPaused(true));
  const rows = events.filter(event => event.searchText.includes(filter.toLowerCase())).slice(-VISIBLE_EVENTS_MAX).reverse().map(event => [
    html`<span class="muted">${event.time}</span>`,
    number(event.revision),
    event.deleted ? html`<${Badge} tone="bad">delete<//>` : html`<${Badge} tone="accent">put<//>`,
    html`<${KeyLink} name=${event.name} />`,
    html`<code class="truncate excerpt">${event.value}</code>`,
  ]);
  const submit = event => {
    event.preventDefault();
    navigate('watch', fromText(prefixInput));
  };
  const state = html`
    <${Badge} tone=${live && !paused ? 'good' : 'warn'}>${paused ? 'paused' : live ? 'live' : 'connecting'}<//>
    <button onClick=${() => setPaused(!paused)}>${paused ? 'Resume' : 'Pause'}</button>`;
  return html`
    <form class="row" onSubmit=${submit}>
      <input class="mono grow" aria-label="Prefix" placeholder="Prefix (empty for all keys)" value=${prefixInput} onInput=${e => setPrefixInput(e.target.value)} />
      <button class="primary">Watch</button>
      <input type="search" aria-label="Filter" placeholder="Filter" value=${filter} onInput=${e => setFilter(e.target.value)} />
    </form>
    <${ErrorMessage} error=${error} />
    <${Card} title=${pluralize(count, 'change')} aside=${state}>
      <${Table} columns=${['Received', 'Revision', 'Type', 'Key', 'Value']} rows=${rows} empty="No changes yet." />
    <//>`;
}

/** Watches a prefix. The watch stream is closed while it is paused or the tab is hidden. */
function useWatch(prefix, paused, onEnd) {
  const log = useRef({ events: [], count: 0, next: 0 }).current;
  const [, redraw] = useState();
  const [hidden, setHidden] = useState(document.hidden);
  useEvent('visibilitychange', () => setHidden(document.hidden));
  const scheduleRedraw = () => (log.drawing ??= sleep(REDRAW_MILLIS).then(() => {
    log.drawing = null;
    redraw({});
  }));
  useTask(async signal => {
    log.live = false;
    if (paused || hidden) return;
    const request = { key: btoa(prefix || '\0'), range_end: btoa(prefixEnd(prefix)), start_revision: log.next };
    try {
      for await (const response of stream('watch', { create_request: request }, signal)) {
        handleResponse(log, response);
        scheduleRedraw();
      }
      throw new Error('The member closed the watch. Resume it when the member is available again.');
    } catch (error) {
      if (signal.aborted) return;
      log.error = error;
      onEnd();
    }
  }, [paused, hidden]);
  return log;
}

function handleResponse(log, { header, events = [], canceled, cancel_reason, compact_revision }) {
  if (compact_revision) {
    log.next = 0;
    throw new Error('The changes since the pause were compacted. Resume to watch from the current revision.');
  }
  if (canceled) throw new Error(cancel_reason);
  Object.assign(log, { live: true, error: null, next: log.next || +header.revision + 1 });
  const time = timeOfDay(new Date());
  for (const { type, kv } of events.slice(-BUFFERED_EVENTS_MAX)) {
    const name = atob(kv.key);
    const value = escapeBytes(atob((kv.value ?? '').slice(0, VALUE_BASE64_MAX)));
    const searchText = `${escapeBytes(name)} ${value}`.toLowerCase();
    log.events.push({ time, name, value, searchText, revision: +kv.mod_revision, deleted: type === 'DELETE' });
    log.next = +kv.mod_revision + 1;
  }
  log.count += events.length;
  log.events.splice(0, log.events.length - BUFFERED_EVENTS_MAX);
}
