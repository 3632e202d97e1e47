// The dialogs that grant, renew and revoke leases.
import { rpc, stream } from '../core/api.js';
import { formatLeaseId, parseLeaseId } from '../core/leases.js';
import { duration } from '../core/text.js';
import { html } from '../core/hooks.js';
import { Confirm, KeySample } from './common.js';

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

export function RevokeLease({ lease: { id, keys, firstKeys }, onClose }) {
  const revoke = async () => void (await rpc('lease/revoke', { ID: parseLeaseId(id) }));
  return html`
    <${Confirm} title="Revoke lease" confirmLabel="Revoke" danger action=${revoke} onClose=${onClose}>
      <p>This revokes lease <code>${id}</code> and deletes all keys that are attached to it. Its client loses any lock
        or leadership that it holds, and may keep working until it notices.</p>
      <${KeySample} count=${keys} names=${firstKeys.map(key => atob(key))} caption="attached" />
    <//>`;
}
