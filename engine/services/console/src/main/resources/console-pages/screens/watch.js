import { fromText, number, pluralize, prefixEnd, toText } from '../core/text.js';
import { VALUE_BYTES_MAX, WatchLog } from '../core/watch.js';
import { html, navigate, sleep, useEvent, useRef, useState, useTask } from '../core/hooks.js';
import { Badge, Card, ErrorMessage, EscapeHint, Heading, KeyLink, Table } from '../components/common.js';

const PAGE_ROWS = 200;
const REDRAW_MILLIS = 150;
const COLUMNS = ['Received', 'Revision', 'Type', 'Key', 'Value'];

export default function Watch({ session, keyOrPrefix, retained }) {
  // A user with restricted access starts at the first readable prefix.
  const [readablePrefix] = useState(() => session.readable.find(span => span.to && prefixEnd(atob(span.from)) === atob(span.to)));
  const prefix = keyOrPrefix || atob(readablePrefix?.from ?? '');
  if (retained.watchLog?.prefix !== prefix) retained.watchLog = new WatchLog(prefix);
  return html`
    <${Heading} title="Watch" description="Live changes to keys. After a pause or an outage, the watch resumes and marks any gap." />
    <div class="contents" key=${prefix}><${Changes} log=${retained.watchLog} /></div>`;
}

function Changes({ log }) {
  const [prefixInput, setPrefixInput] = useState(toText(log.prefix) ?? '');
  const [filter, setFilter] = useState('');
  const [limit, setLimit] = useState(PAGE_ROWS);
  const [paused, setPaused] = useState(false);
  const restart = useFollow(log, paused);
  const isStopped = log.error?.status === 403;
  const matches = log.entries.filter(entry => entry.gap || entry.searchText.includes(filter.toLowerCase())).reverse();
  const dropped = log.count - log.entries.filter(entry => !entry.gap).length;
  const submit = event => {
    event.preventDefault();
    navigate('watch', fromText(prefixInput));
    if (isStopped) restart();
  };
  const problem = isStopped ? 'stopped' : log.error ? 'reconnecting' : 'connecting';
  const state = html`
    <${Badge} tone=${log.isLive ? 'good' : 'warn'}>${paused ? 'paused' : log.isLive ? 'live' : problem}<//>
    <button onClick=${() => setPaused(!paused)}>${paused ? 'Resume' : 'Pause'}</button>`;
  return html`
    <form class="row" onSubmit=${submit}>
      <input class="mono grow" aria-label="Prefix" placeholder="Prefix (empty for all keys)" value=${prefixInput} onInput=${e => setPrefixInput(e.target.value)} />
      <button class="primary">Watch</button>
      <input type="search" aria-label="Filter" placeholder="Filter" value=${filter} onInput=${e => setFilter(e.target.value)} />
    </form>
    <${EscapeHint} text=${prefixInput} />
    <${ErrorMessage} error=${!paused && log.error} />
    <${Card} title=${pluralize(log.count, 'change')} aside=${state}>
      ${dropped > 0 && html`
        <p class="body warn-text" role="status">The list is full: it has dropped the oldest ${pluralize(dropped, 'change')}. Watch a longer prefix to keep more.</p>`}
      ${filter && html`<p class="body muted">The filter sees the first ${VALUE_BYTES_MAX} bytes of each value.</p>`}
      <${Table} wrap columns=${COLUMNS} rows=${matches.slice(0, limit).map(row)}
        empty=${log.count ? 'No changes in the list match the filter.' : 'No changes yet.'} />
      ${matches.length > limit && html`
        <button class="item more" onClick=${() => setLimit(limit + PAGE_ROWS)}>Show older (${number(matches.length - limit)})</button>`}
    <//>`;
}

function row({ time, gap, revision, deleted, name, value }) {
  const received = html`<span class="muted">${time}</span>`;
  if (gap) return [received, '–', html`<${Badge} tone="warn">gap<//>`, html`<span class="wrap">${gap}</span>`, ''];
  return [
    received,
    number(revision),
    deleted ? html`<${Badge} tone="bad">delete<//>` : html`<${Badge} tone="accent">put<//>`,
    html`<${KeyLink} name=${name} />`,
    html`<code class="truncate excerpt">${value}</code>`,
  ];
}

/**
 * Continues a log, and returns a function that connects again. The watch stream is closed while it is paused or the tab is
 * hidden, but not before the log has a revision to resume at.
 */
function useFollow(log, paused) {
  const [, redraw] = useState();
  const [hidden, setHidden] = useState(document.hidden);
  useEvent('visibilitychange', () => setHidden(document.hidden));
  const [attempt, setAttempt] = useState();
  const isSuspended = (paused || hidden) && log.hasStarted;
  const drawing = useRef();
  const scheduleRedraw = () => (drawing.current ??= sleep(REDRAW_MILLIS).then(() => {
    drawing.current = null;
    redraw({});
  }));
  useTask(signal => {
    signal.addEventListener('abort', () => (log.isLive = false));
    redraw({});
    if (!isSuspended) log.follow(signal, scheduleRedraw);
  }, [isSuspended, attempt]);
  return () => setAttempt({});
}
