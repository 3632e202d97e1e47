import { query } from '../core/api.js';
import { duration, escapeBytes, number } from '../core/text.js';
import { html, link, useDialog, useQuery, useState } from '../core/hooks.js';
import { Badge, Card, Empty, Heading, KeyLink, Meter, QueryResult, RowAction, Table } from '../components/common.js';
import { GrantLease, RenewLease, RevokeLease } from '../components/leases.js';

const POLL_MILLIS = 3000;

export default function Leases({ session }) {
  const queues = useQuery(signal => query('queues', {}, signal), [], POLL_MILLIS);
  return html`
    <${Heading} title="Leases & locks" description="Lock holders, election leaders, waiters and lease TTLs." />
    <${QueryResult} result=${queues}>${({ rows, complete }) => html`
      ${!complete && html`<p class="note warn">There are too many leases to scan. Some locks may not be shown.</p>`}
      ${rows.length
        ? html`<div class="grid two">${rows.map(queue => html`<${LockQueue} ...${queue} name=${atob(queue.key).slice(0, -1)} />`)}</div>`
        : html`<div class="card"><${Empty}>No locks or elections found.<//></div>`}`}
    <//>
    <${LeaseTable} isRoot=${session.root} />`;
}

function LockQueue({ name, length, firstWaiters }) {
  const isElection = firstWaiters.some(entry => entry.value);
  const rows = firstWaiters.map((entry, i) => [
    i ? html`<${Badge}>waiting<//>` : html`<${Badge} tone="good">${isElection ? 'leader' : 'holder'}<//>`,
    html`<a class="mono" href=${link('keys', atob(entry.key))}>${escapeBytes(atob(entry.value)) || `lease ${entry.lease}`}</a>`,
    html`<small>since revision ${number(entry.createRevision)}</small>`,
  ]);
  const summary = html`<small>${isElection ? 'election' : 'lock'} · ${number(length - 1)} waiting</small>`;
  return html`<${Card} title=${html`<span class="mono">${escapeBytes(name)}</span>`} aside=${summary}><${Table} rows=${rows} /><//>`;
}

function LeaseTable({ isRoot }) {
  const [pageStarts, setPageStarts] = useState([0]);
  const load = async signal => ({ ...(await query('leases', { from: pageStarts.at(-1) }, signal)), loadedAt: performance.now() });
  const result = useQuery(load, [pageStarts], POLL_MILLIS);
  const { data: now = 0 } = useQuery(async () => performance.now(), [], 500);
  const [dialog, open] = useDialog(result.reload);
  const row = lease => {
    const { id, granted, remaining, keys, firstKeys } = lease;
    const seconds = Math.max(0, remaining - Math.floor(Math.max(0, now - result.data.loadedAt) / 1000));
    return [
      html`<code>${id}</code>`,
      html`${duration(seconds)}<${Meter} ratio=${seconds / granted} />`,
      duration(granted),
      html`
        ${firstKeys.map(key => html`<div><${KeyLink} name=${atob(key)} /></div>`)}
        ${keys > firstKeys.length && html`<small>and ${number(keys - firstKeys.length)} more</small>`}`,
      html`
        <div class="actions">
          <${RowAction} label="Renew" of=${id} onClick=${() => open(RenewLease, { lease })} />
          <${RowAction} label="Revoke" of=${id} onClick=${() => open(RevokeLease, { lease })} />
        </div>`,
    ];
  };
  const buttons = html`
    ${pageStarts.length > 1 && html`<button onClick=${() => setPageStarts(pageStarts.slice(0, -1))}>Previous</button>`}
    ${result.data?.next > 0 && html`<button onClick=${() => setPageStarts([...pageStarts, result.data.next])}>Next</button>`}
    <button onClick=${() => open(GrantLease)}>New lease…</button>`;
  const columns = ['ID', 'Remaining TTL', 'Granted TTL', 'Keys', ''];
  const empty = isRoot ? 'No leases to show.' : 'No leases to show. A lease appears once it has keys, if you can read all of them.';
  return html`
    <${Card} title="Leases" aside=${buttons}>
      <${QueryResult} result=${result}>
        ${({ rows }) => html`<${Table} columns=${columns} rows=${rows.map(row)} empty=${empty} />`}
      <//>
    <//>
    ${dialog}`;
}
