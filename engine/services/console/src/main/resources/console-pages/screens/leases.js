import { duration, fromText, number } from '../core/text.js';
import { html, POLL_MILLIS, useDebounced, useDialog, usePagedQuery, useQuery, useState } from '../core/hooks.js';
import { Card, EscapeHint, Heading, KeyLink, Meter, QueryResult, RowAction, ShowMore, Table } from '../components/common.js';
import { GrantLease, LeaseKeys, RenewLease, RevokeLease } from '../components/leases.js';
import { Locks } from '../components/locks.js';

const COLUMNS = ['ID', 'Remaining TTL', 'Granted TTL', 'Keys', ''];

export default function Leases({ session }) {
  const [text, setText] = useState('');
  // A pasted ID may have spaces around it, or the prefix 0x.
  const filter = useDebounced(text.match(/^\s*(?:0x)?([\da-f]+)\s*$/i)?.[1] ?? text);
  return html`
    <${Heading} title="Leases & locks" description="Lock holders, election leaders, waiters and lease TTLs.">
      <input type="search" aria-label="Search" placeholder="Lock, key or lease ID" value=${text} onInput=${e => setText(e.target.value)} />
    <//>
    <${EscapeHint} text=${text} />
    <div class="contents"><${Locks} filter=${filter} /></div>
    <${LeaseTable} filter=${filter} isRoot=${session.root} />`;
}

function LeaseTable({ filter, isRoot }) {
  const pages = usePagedQuery('leases', { text: btoa(fromText(filter)), decimal: filter }, null, POLL_MILLIS);
  const { data: now = 0 } = useQuery(async () => performance.now(), [], 500);
  const [dialog, open] = useDialog(pages.reload);
  const row = lease => {
    const { id, granted, remaining, keys, firstKeys, writable } = lease;
    const seconds = Math.max(0, remaining - Math.floor(Math.max(0, now - pages.data.loadedAt) / 1000));
    return [
      html`<code>${id}</code>`,
      pages.error ? 'unknown' : html`${duration(seconds)}<${Meter} ratio=${seconds / granted} />`,
      duration(granted),
      html`
        ${firstKeys.map(key => html`<div><${KeyLink} name=${atob(key)} /></div>`)}
        ${keys > firstKeys.length && html`
          <button class="link" onClick=${() => open(LeaseKeys, { lease })}>All ${number(keys)} keys…</button>`}`,
      writable && html`
        <div class="actions">
          <${RowAction} label="Renew" of=${id} onClick=${() => open(RenewLease, { lease })} />
          <${RowAction} label="Revoke" of=${id} onClick=${() => open(RevokeLease, { lease })} />
        </div>`,
    ];
  };
  const hint = isRoot ? '' : ' A lease appears once it has keys, if you can read all of them.';
  const empty = `No ${filter ? 'matching ' : ''}leases to show.${hint}`;
  return html`
    <${Card} title="Leases" aside=${html`<button onClick=${() => open(GrantLease)}>New lease…</button>`}>
      <${QueryResult} result=${pages}>
        ${({ rows }) => html`<${Table} wrap columns=${COLUMNS} rows=${rows.map(row)} rowKeys=${rows.map(lease => lease.id)} empty=${empty} />`}
      <//>
      <${ShowMore} pages=${pages} />
    <//>
    ${dialog}`;
}
