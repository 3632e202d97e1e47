// The dialogs that grant, inspect, renew and revoke leases.
import { query, rpc, stream } from '../core/api.js';
import { formatLeaseId, parseLeaseId } from '../core/leases.js';
import { duration, pluralize } from '../core/text.js';
import { html, POLL_MILLIS, usePagedQuery } from '../core/hooks.js';
import { Confirm, KeyLink, KeySample, QueryResult, ShowMore } from './common.js';

export function GrantLease({ onClose }) {
  const grant = async ({ elements }) => {
    const { ID, TTL } = await rpc('lease/grant', { TTL: elements.ttl.valueAsNumber });
    return html`
      <p>Granted a lease with a TTL of ${duration(+TTL)}. To attach a key, enter this ID when you create the key:</p>
      <pre class="command">${formatLeaseId(ID)}</pre>`;
  };
  return html`
    <${Confirm} title="New lease" confirmLabel="Grant" action=${grant} onClose=${onClose}>
      <label>TTL in seconds<input name="ttl" type="number" min="1" max="9000000000" required /></label>
      <p>Unless it is renewed, the lease expires after this time, and its keys are deleted.</p>
    <//>`;
}

export function RenewLease({ lease, onClose }) {
  const renew = async () => {
    for await (const { TTL } of stream('lease/keepalive', { ID: parseLeaseId(lease.id) })) {
      if (!(TTL > 0)) throw new Error('The lease has already expired or been revoked.');
      return `The lease now expires in ${duration(+TTL)}.`;
    }
    throw new Error('The member did not confirm the renewal. Try again.');
  };
  return html`
    <${Confirm} title="Renew lease" confirmLabel="Renew" action=${renew} onClose=${onClose}>
      <p>This resets the remaining TTL of lease <code>${lease.id}</code> to ${duration(lease.granted)}, once.</p>
    <//>`;
}

const KeyList = ({ pages }) => html`
  <${QueryResult} result=${pages}>${({ rows, count }) => html`
    <div class="inset scroll key-list" role="status">
      <strong>${pluralize(count, 'key')}</strong> attached
      ${rows.map(key => html`<div><${KeyLink} name=${atob(key)} /></div>`)}
      <${ShowMore} pages=${pages} />
    </div>`}
  <//>`;

export const LeaseKeys = ({ lease: { id }, onClose }) => html`
  <${Confirm} title="Keys of lease ${id}" onClose=${onClose}>
    <${KeyList} pages=${usePagedQuery('lease-keys', { id }, null, POLL_MILLIS)} />
  <//>`;

export function RevokeLease({ lease: { id }, onClose }) {
  const pages = usePagedQuery('lease-keys', { id });
  const revoke = async () => {
    const { count, checksum } = pages.data;
    const late = await query('revoke-lease', { id, count, checksum }).catch(error => {
      if (error.status === 409) pages.reload();
      throw error;
    });
    if (!late.count) return undefined;
    return html`
      <p>The lease was revoked, but a client attached more keys at that moment. Their values remain in their history until the next compaction.</p>
      <${KeySample} count=${late.count} names=${late.names.map(atob)} caption="also deleted" />`;
  };
  return html`
    <${Confirm} title="Revoke lease" confirmLabel="Revoke" danger disabled=${!pages.data} action=${revoke} onClose=${onClose}>
      <p>This revokes lease <code>${id}</code> and deletes all keys that are attached to it. Its client loses all its locks,
        and may keep working until it notices. To free only one lock, use its Break button.</p>
      <${KeyList} pages=${pages} />
    <//>`;
}
