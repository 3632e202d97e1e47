// The dialogs that delete and export the keys with a prefix.
import { countKeys, deleteKeys } from '../core/prefix.js';
import { fromText, number, pluralize, size } from '../core/text.js';
import { exportKeys, FILE_BYTES_MAX } from '../core/transfer.js';
import { download, html, sleep, useQuery, useState, useUnmountSignal } from '../core/hooks.js';
import { Checkbox, Confirm, ErrorMessage, EscapeHint, KeySample, TypeToConfirm } from './common.js';

const DEBOUNCE_MILLIS = 250;

/** Counts the keys with a prefix, unless it is null. */
const useKeyCount = prefix =>
  useQuery(async signal => {
    if (prefix === null) return null;
    await sleep(DEBOUNCE_MILLIS);
    return countKeys(prefix, signal);
  }, [prefix]);

const PrefixInput = ({ value, onChange, disabled }) => html`
  <label>Prefix
    <input name="prefix" class="mono" placeholder="/app/" autocomplete="off" required
      disabled=${disabled} value=${value} onInput=${event => onChange(event.target.value)} />
  </label>
  <${EscapeHint} text=${value} />`;

function Matches({ data, error }) {
  if (error) return html`<${ErrorMessage} error=${error} />`;
  if (data === undefined) return html`<p class="empty loading">Counting…</p>`;
  if (!data) return null;
  if (!data.count) return html`<p class="muted" role="status">No keys have this prefix.</p>`;
  return html`
    <${KeySample} count=${data.count} names=${data.firstKeys} caption="at revision ${number(data.revision)}" />`;
}

export function DeletePrefix({ onClose }) {
  const [text, setText] = useState('');
  const prefix = fromText(text);
  const matches = useKeyCount(prefix || null);
  const count = matches.error ? 0 : (matches.data?.count ?? 0);
  const remove = async form => {
    const deleted = await deleteKeys(prefix, matches.data.revision);
    if (deleted) return `Deleted ${pluralize(deleted.count, 'key')} at revision ${number(deleted.revision)}.`;
    form.elements.confirmation.value = '';
    matches.reload();
    throw new Error('Keys were created after the count, so nothing was deleted. Confirm the new count.');
  };
  const label = count ? `Delete ${pluralize(count, 'key')}` : 'Delete';
  return html`
    <${Confirm} title="Delete prefix" confirmLabel=${label} danger disabled=${!count}
      action=${remove} onClose=${onClose}>
      <${PrefixInput} value=${text} onChange=${setText} />
      <${Matches} ...${matches} />
      ${count > 0 && html`
        <p>This deletes all of these keys in one transaction. To keep a copy, export them first.</p>
        <${TypeToConfirm} text=${String(count)} />`}
    <//>`;
}

export function ExportPrefix({ onClose }) {
  const [text, setText] = useState('');
  const [allKeys, setAllKeys] = useState(false);
  const [progress, setProgress] = useState(0);
  const signal = useUnmountSignal();
  const prefix = allKeys ? '' : fromText(text) || null;
  const matches = useKeyCount(prefix);
  const save = async () => {
    setProgress(0);
    const { parts, count, revision } = await exportKeys(prefix, setProgress, signal);
    download(`keys-${revision}.json`, parts);
    return `Exported ${pluralize(count, 'key')} at revision ${number(revision)} to keys-${revision}.json.`;
  };
  return html`
    <${Confirm} title="Export keys" confirmLabel="Export" busyLabel="Read ${pluralize(progress, 'key')}…"
      disabled=${!matches.data?.count} action=${save} onClose=${onClose}>
      <${PrefixInput} value=${allKeys ? '' : text} onChange=${setText} disabled=${allKeys} />
      <${Checkbox} checked=${allKeys} onChange=${event => setAllKeys(event.target.checked)}>Export all keys<//>
      <${Matches} ...${matches} />
      <p>This downloads the keys and their values at one revision, as an unencrypted JSON file of up
        to ${size(FILE_BYTES_MAX)}. History and lease TTLs are not included.</p>
    <//>`;
}
