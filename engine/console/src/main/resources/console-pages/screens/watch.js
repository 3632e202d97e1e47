import { stream } from '../core/api.js';
import { counted, fromText, number, prefixEnd, show, timeOfDay, toText } from '../core/text.js';
import { go, html, pause, useEvent, useRef, useState, useTask } from '../core/view.js';
import { Badge, Card, Failure, Heading, KeyLink, Table } from '../parts/basics.js';

const KEPT = 2000;
const SHOWN = 200;
const VALUE_BASE64_MAX = 400;
const DRAW_MILLIS = 150;

export default function Watch({ session, subject }) {
  // A user that may not read all begins with the first prefix that it may.
  const own = session.readable.find(span => span.to && prefixEnd(atob(span.from)) === atob(span.to));
  const prefix = subject || atob(own?.from ?? '');
  return html`
    <${Heading} title="Watch" about="Changes as they happen. After a pause it goes on where it stopped." />
    <div class="contents" key=${prefix}><${Changes} prefix=${prefix} /></div>`;
}

function Changes({ prefix }) {
  const [typed, setTyped] = useState(toText(prefix) ?? '');
  const [filter, setFilter] = useState('');
  const [paused, setPaused] = useState(false);
  const { events, count, live, error } = useWatch(prefix, paused, () => setPaused(true));
  const rows = events.filter(event => event.words.includes(filter.toLowerCase())).slice(-SHOWN).reverse().map(event => [
    html`<span class="quiet">${event.time}</span>`,
    number(event.revision),
    event.deleted ? html`<${Badge} tone="bad">delete<//>` : html`<${Badge} tone="accent">put<//>`,
    html`<${KeyLink} name=${event.name} />`,
    html`<code class="cut excerpt">${event.value}</code>`,
  ]);
  const submit = event => {
    event.preventDefault();
    go('watch', fromText(typed));
  };
  const state = html`
    <${Badge} tone=${live && !paused ? 'good' : 'warn'}>${paused ? 'paused' : live ? 'live' : 'connecting'}<//>
    <button onClick=${() => setPaused(!paused)}>${paused ? 'Resume' : 'Pause'}</button>`;
  return html`
    <form class="row" onSubmit=${submit}>
      <input class="mono grow" aria-label="Prefix" placeholder="Prefix; empty for all" value=${typed} onInput=${e => setTyped(e.target.value)} />
      <button class="primary">Watch</button>
      <input type="search" aria-label="Filter" placeholder="Filter" value=${filter} onInput=${e => setFilter(e.target.value)} />
    </form>
    <${Failure} error=${error} />
    <${Card} title=${counted(count, 'change')} aside=${state}>
      <${Table} columns=${['Seen', 'Revision', 'Kind', 'Key', 'Value']} rows=${rows} empty="No change to show yet." />
    <//>`;
}

/** The member has no watch while this one is paused, or its tab is hidden. */
function useWatch(prefix, paused, onEnd) {
  const log = useRef({ events: [], count: 0, next: 0 }).current;
  const [, redraw] = useState();
  const [hidden, setHidden] = useState(document.hidden);
  useEvent('visibilitychange', () => setHidden(document.hidden));
  const drawSoon = () => (log.drawing ??= pause(DRAW_MILLIS).then(() => {
    log.drawing = null;
    redraw({});
  }));
  useTask(async signal => {
    log.live = false;
    if (paused || hidden) return;
    const request = { key: btoa(prefix || '\0'), range_end: btoa(prefixEnd(prefix)), start_revision: log.next };
    try {
      for await (const answer of stream('watch', { create_request: request }, signal)) {
        take(log, answer);
        drawSoon();
      }
      throw new Error('The member has ended the watch. Resume it when the member is back.');
    } catch (error) {
      if (signal.aborted) return;
      log.error = error;
      onEnd();
    }
  }, [paused, hidden]);
  return log;
}

function take(log, { header, events = [], canceled, cancel_reason, compact_revision }) {
  if (compact_revision) {
    log.next = 0;
    throw new Error('The changes since the pause were compacted. Resume to watch from now on.');
  }
  if (canceled) throw new Error(cancel_reason);
  Object.assign(log, { live: true, error: null, next: log.next || +header.revision + 1 });
  const time = timeOfDay(new Date());
  for (const { type, kv } of events.slice(-KEPT)) {
    const name = atob(kv.key);
    const value = show(atob((kv.value ?? '').slice(0, VALUE_BASE64_MAX)));
    const words = `${show(name)} ${value}`.toLowerCase();
    log.events.push({ time, name, value, words, revision: +kv.mod_revision, deleted: type === 'DELETE' });
    log.next = +kv.mod_revision + 1;
  }
  log.count += events.length;
  log.events.splice(0, log.events.length - KEPT);
}
