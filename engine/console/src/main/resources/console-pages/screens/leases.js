import { ask } from '../core/api.js';
import { duration, number, show } from '../core/text.js';
import { html, link, useAnswer, useState } from '../core/view.js';
import { Badge, Card, Empty, Heading, KeyLink, Loaded, Meter, Table } from '../parts/basics.js';

const EVERY_MILLIS = 3000;

export default function Leases() {
  const queues = useAnswer(signal => ask('queues', {}, signal), [], EVERY_MILLIS);
  return html`
    <${Heading} title="Leases & locks" about="Who holds each lock and election, who waits, and how long their leases last." />
    <${Loaded} answer=${queues}>${({ rows, complete }) => html`
      ${!complete && html`<p class="note warn">There are too many leases to look through. Some locks may be missing here.</p>`}
      ${rows.length
        ? html`<div class="grid two">${rows.map(queue => html`<${Queue} ...${queue} name=${atob(queue.key).slice(0, -1)} />`)}</div>`
        : html`<div class="card"><${Empty}>No lock or election was found.<//></div>`}`}
    <//>
    <${LeaseTable} />`;
}

function Queue({ name, length, first }) {
  const election = first.some(place => place.value);
  const rows = first.map((place, i) => [
    i ? html`<${Badge}>waits<//>` : html`<${Badge} tone="good">${election ? 'leads' : 'holds'}<//>`,
    html`<a class="mono" href=${link('keys', atob(place.key))}>${show(atob(place.value)) || `lease ${place.lease}`}</a>`,
    html`<small>since revision ${number(place.since)}</small>`,
  ]);
  const summary = html`<small>${election ? 'election' : 'lock'} · ${number(length - 1)} waiting</small>`;
  return html`<${Card} title=${html`<span class="mono">${show(name)}</span>`} aside=${summary}><${Table} rows=${rows} /><//>`;
}

function LeaseTable() {
  const [starts, setStarts] = useState([0]);
  const load = async signal => ({ ...(await ask('leases', { from: starts.at(-1) }, signal)), at: performance.now() });
  const answer = useAnswer(load, [starts], EVERY_MILLIS);
  const { data: now = 0 } = useAnswer(async () => performance.now(), [], 500);
  const row = ({ id, granted, left, keys, firstKeys }) => {
    const seconds = Math.max(0, left - Math.floor(Math.max(0, now - answer.data.at) / 1000));
    return [
      html`<code>${id}</code>`,
      duration(seconds),
      html`<${Meter} share=${seconds / granted} />`,
      duration(granted),
      html`
        ${firstKeys.map(key => html`<div><${KeyLink} name=${atob(key)} /></div>`)}
        ${keys > firstKeys.length && html`<small>and ${number(keys - firstKeys.length)} more</small>`}`,
    ];
  };
  const pager = html`
    ${starts.length > 1 && html`<button onClick=${() => setStarts(starts.slice(0, -1))}>Previous</button>`}
    ${answer.data?.next > 0 && html`<button onClick=${() => setStarts([...starts, answer.data.next])}>Next</button>`}`;
  return html`
    <${Card} title="Leases" aside=${pager}>
      <${Loaded} answer=${answer}>
        ${({ rows }) => html`<${Table} columns=${['Id', 'Left', '', 'Granted', 'Keys']} rows=${rows.map(row)} empty="No leases to show." />`}
      <//>
    <//>`;
}
