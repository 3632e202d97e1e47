// The locks and elections, and the dialog that breaks one.
import { rpc } from '../core/api.js';
import { duration, escapeBytes, excerpt, fromText, number } from '../core/text.js';
import { html, link, POLL_MILLIS, useDialog, usePagedQuery, useState } from '../core/hooks.js';
import { Badge, Card, Confirm, Empty, KeyLink, QueryResult, RowAction, ShowMore, Table } from './common.js';

// The value that the Java client gives to the key of a lock.
const OWNER_LABEL = /^owner=(.*) requested=(\S+)$/s;
const CLAIMS_MAX = 1000;

/** Returns {owner, age, isCandidate}. Any value but an owner label is that of a candidate in an election. */
function describe({ value, lease, createRevision }) {
  const text = atob(value);
  const [, owner, time] = text.match(OWNER_LABEL) ?? [];
  const seconds = Math.floor((Date.now() - Date.parse(time)) / 1000);
  const age = seconds < -1 ? `requested by a clock that is at least ${duration(-seconds)} ahead` : `requested ${duration(Math.max(0, seconds))} ago`;
  return Number.isNaN(seconds)
    ? { owner: excerpt(text) || `lease ${lease}`, age: `since revision ${number(createRevision)}`, isCandidate: text !== '' }
    : { owner: excerpt(owner), age };
}

export function Locks({ filter }) {
  const [longQueues, setLongQueues] = useState(false);
  const pages = usePagedQuery('queues', { text: btoa(fromText(filter)), claims: longQueues ? CLAIMS_MAX : 0 }, null, POLL_MILLIS);
  const [dialog, open] = useDialog(pages.reload);
  const onExpand = !longQueues && (() => setLongQueues(true));
  // A lock whose last waiter leaves between two pages is on both.
  const distinct = rows => [...new Map(rows.map(queue => [queue.key, queue])).values()];
  const card = queue => html`<${LockQueue} key=${queue.key} queue=${queue} open=${open} onExpand=${onExpand} />`;
  return html`
    <${QueryResult} result=${pages}>${({ rows }) => rows.length
      ? html`<div class="grid two">${distinct(rows).map(card)}</div>`
      : html`<div class="card"><${Empty}>No ${filter ? 'matching ' : ''}locks or elections found.<//></div>`}
    <//>
    <div class="contents"><${ShowMore} pages=${pages} /></div>
    ${dialog}`;
}

function LockQueue({ queue: { key, length, claims, blockedBy, breakable }, open, onExpand }) {
  const name = escapeBytes(atob(key).slice(0, -1));
  const title = html`<span class="mono">${name}</span>`;
  if (!claims.length) {
    return html`<${Card} title=${title}><p class="body muted">The holder is unknown: this name has too many keys to scan.</p><//>`;
  }
  const isElection = describe(claims[0]).isCandidate;
  const row = (claim, i) => {
    const { owner, age } = describe(claim);
    return [
      i || blockedBy ? html`<${Badge}>waiting<//>` : html`<${Badge} tone="good">${isElection ? 'leader' : 'holder'}<//>`,
      html`<a class="mono wrap" href=${link('keys', atob(claim.key))}>${owner}</a>`,
      html`<small>${age}</small>`,
    ];
  };
  const aside = html`
    <small>${isElection ? 'election' : 'lock'} · ${number(blockedBy ? length : length - 1)} waiting</small>
    ${breakable && html`<${RowAction} label="Break" of=${name} onClick=${() => open(BreakLock, { name, holder: claims[0] })} />`}`;
  const omitted = length - claims.length;
  return html`
    <${Card} title=${title} aside=${aside}>
      ${blockedBy && html`
        <p class="body warn-text">
          The first client waits until the older key <${KeyLink} name=${atob(blockedBy)} /> is gone, because etcd's clients
          wait for all keys under this name.${isElection && ' A candidate of the Java client does not, and is the leader.'}
        </p>`}
      <${Table} wrap rows=${claims.map(row)} />
      ${omitted > 0 && html`<button class="item more" disabled=${!onExpand} onClick=${onExpand}>and ${number(omitted)} more</button>`}
    <//>`;
}

function BreakLock({ name, holder, onClose }) {
  const { key, createRevision } = holder;
  const breakLock = async () => {
    // The owner's next acquisition can have the same key, but not the same create revision.
    const { succeeded } = await rpc('kv/txn', {
      compare: [{ key, target: 'CREATE', result: 'EQUAL', create_revision: createRevision }],
      success: [{ request_delete_range: { key } }],
    });
    if (!succeeded) throw new Error('That holder no longer has the lock, so nothing was changed.');
  };
  const { owner, age } = describe(holder);
  return html`
    <${Confirm} title="Break lock" confirmLabel="Break" danger action=${breakLock} onClose=${onClose}>
      <p>This takes <code>${name}</code> from <strong>${owner}</strong> (${age}). The owner keeps its other locks.</p>
      <p>The next waiter gets the lock at once, and the owner may keep working until it notices. If you can, restart the owner
        instead. <strong>This cannot be undone.</strong></p>
    <//>`;
}
