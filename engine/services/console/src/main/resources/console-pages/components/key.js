// The detail view of a key: its value, editor and history.
import { jsonRegression } from '../core/formats.js';
import { formatLeaseId } from '../core/leases.js';
import { ABSENT, compareAndSwap, read } from '../core/store.js';
import { escapeBytes, number } from '../core/text.js';
import { html, useAction, useDialog, useEffect, usePagedQuery, useQuery, useState } from '../core/hooks.js';
import { Badge, Card, Confirm, ErrorMessage, QueryResult } from './common.js';
import { JsonWarning, ValueCard } from './editor.js';
import { Diff } from './value.js';

export function Key({ name, reloadKey, onChange }) {
  const latest = useQuery(signal => read(name, 0, signal), [name]);
  const history = usePagedQuery('history', { key: btoa(name) }, reloadKey);
  const [initialReloadKey] = useState(reloadKey);
  useEffect(() => void (reloadKey !== initialReloadKey && latest.reload()), [reloadKey]);
  const shared = { name, onChange, writable: history.data?.writable };
  return html`
    <${QueryResult} result=${latest}>${current => html`
      <${CurrentValue} ...${shared} current=${current} onSaved=${latest.replace} />
      <${QueryResult} result=${history}>
        ${page => page.rows.length > 0 && html`<${History} key="${current.revision}:${reloadKey}" ...${shared} ...${page} current=${current} more=${history.more} />`}
      <//>`}
    <//>`;
}

function CurrentValue({ name, current, writable, onSaved, onChange }) {
  const [dialog, open] = useDialog(onChange);
  const edited = saved => {
    if (saved) onSaved(saved);
    onChange();
  };
  const lease = current.lease ? ` · lease ${formatLeaseId(current.lease)}` : '';
  return html`
    <${ValueCard} title=${html`<span class="mono">${escapeBytes(name)}</span>`} current=${current} writable=${writable}
      details="Modified at revision ${number(current.revision)} · created at ${number(current.created)}${lease}"
      absentText="This key does not exist at the current revision."
      write=${(expected, value) => compareAndSwap(name, expected, value)} onEdited=${edited}
      onDelete=${() => open(DeleteKey, { name, current })} />
    ${dialog}`;
}

const DeleteKey = ({ name, current, onClose }) => html`
  <${Confirm} title="Delete key" confirmLabel="Delete" danger onClose=${onClose}
    action=${async () => void (await compareAndSwap(name, current, null))}>
    <p>This deletes <code>${escapeBytes(name)}</code>, unless it has changed since you loaded it. You can restore it from its history
      until the next compaction.</p>
  <//>`;

function History({ name, current, rows, next, compacted, writable, more, onChange }) {
  const [selected, setSelected] = useState();
  const index = Math.max(0, rows.findIndex(row => row.revision === selected));
  const change = rows[index];
  const [compareWithCurrent, setCompareWithCurrent] = useState(false);
  const versions = useQuery(
    signal => Promise.all([rows[index + 1], change].map(row => (row ? read(name, row.readRevision, signal) : ABSENT))),
    [change.readRevision, rows[index + 1]?.readRevision]);
  const [dialog, open] = useDialog(onChange);
  const restore = useAction(async ({ value, lease }) => {
    const write = async () => void (await compareAndSwap(name, current, value));
    const problem = jsonRegression(current.value, value);
    if (problem) return open(RestoreInvalidJson, { problem, write });
    try {
      // A deleted key gets the lease back that it had.
      await (current.revision ? write() : compareAndSwap(name, { ...current, lease }, value));
      onChange();
    } catch (error) {
      if (error.message !== 'etcdserver: requested lease not found') throw error;
      open(RestoreWithoutLease, { write });
    }
  });
  const caption = rows[index + 1] ? `Changes in revision ${number(change.revision)}` : `Value at revision ${number(change.revision)}`;
  return html`
    <${Card} title="History" aside=${compacted > 0 && html`<small>compacted up to ${number(compacted)}</small>`}>
      <div class="body history">
        <div class="changes">
          ${rows.map(row => html`
            <button class="item" aria-current=${row === change} onClick=${() => setSelected(row.revision)}>
              <span class="mono grow">${number(row.revision)}</span>
              ${row.deleted && html`<${Badge} tone="bad">deleted<//>`}
              ${row.created && html`<${Badge} tone="good">created<//>`}
              ${row.revision === current.revision && html`<${Badge} tone="accent">current<//>`}
            </button>`)}
          ${next && html`<button class="item more" onClick=${more}>Show older</button>`}
        </div>
        <div class="stack">
          <${QueryResult} result=${versions}>${([before, after]) => html`
            <div class="row">
              <span class="muted grow">${compareWithCurrent ? 'Changes if restored' : caption}</span>
              <label class="check"><input type="checkbox" checked=${compareWithCurrent} onChange=${() => setCompareWithCurrent(!compareWithCurrent)} />Compare with current</label>
              ${writable && !change.deleted && change.revision !== current.revision && html`
                <button disabled=${restore.busy} onClick=${() => restore.run(after)}>Restore</button>`}
            </div>
            <${ErrorMessage} error=${restore.error} />
            <${Diff} before=${(compareWithCurrent ? current : before).value} after=${after.value} />`}
          <//>
        </div>
      </div>
    <//>
    ${dialog}`;
}

const RestoreWithoutLease = ({ write, onClose }) => html`
  <${Confirm} title="Restore value" confirmLabel="Restore without expiry" danger action=${write} onClose=${onClose}>
    <p>This key was to expire, but its lease has ended. If you restore it, it is permanent.</p>
  <//>`;

const RestoreInvalidJson = ({ problem, write, onClose }) => html`
  <${Confirm} title="Restore value" confirmLabel="Restore anyway" danger action=${write} onClose=${onClose}>
    <${JsonWarning} problem=${problem} />
  <//>`;
