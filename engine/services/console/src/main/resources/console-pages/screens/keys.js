import { parseLeaseId } from '../core/leases.js';
import { ABSENT, compareAndSwap } from '../core/store.js';
import { fromText } from '../core/text.js';
import { html, navigate, useDialog, useState } from '../core/hooks.js';
import { Confirm, Empty, EscapeHint, Heading, SegmentedControl } from '../components/common.js';
import { Import } from '../components/importer.js';
import { Key } from '../components/key.js';
import { DeletePrefix, ExportPrefix } from '../components/prefix.js';
import { handleArrowKeys, SearchResults, Tree } from '../components/tree.js';

export default function Keys({ keyOrPrefix }) {
  const [text, setText] = useState('');
  const [scope, setScope] = useState('Keys');
  const [reloadKey, setReloadKey] = useState(0);
  const refresh = () => setReloadKey(last => last + 1);
  const [dialog, open] = useDialog(refresh);
  return html`
    <${Heading} title="Keys" description="An edit is saved only if the key has not changed since it was loaded.">
      <button onClick=${refresh}>Refresh</button>
      <button onClick=${() => open(ExportPrefix)}>Export…</button>
      <button onClick=${() => open(Import)}>Import…</button>
      <button onClick=${() => open(DeletePrefix)}>Delete prefix…</button>
      <button onClick=${() => open(NewKey)}>New key…</button>
    <//>
    <div class="split">
      <section class="card key-browser" onKeyDown=${handleArrowKeys}>
        <input type="search" aria-label="Search" placeholder="Search all keys" value=${text} onInput=${e => setText(e.target.value)} />
        ${text && html`<${SegmentedControl} label="Search in" options=${['Keys', 'Keys and values']} value=${scope} onChange=${setScope} />`}
        <${EscapeHint} text=${text} />
        <div class="scroll tree" key="${scope}:${text}">
          ${text
            ? html`<${SearchResults} key=${reloadKey} text=${text} values=${scope !== 'Keys'} selected=${keyOrPrefix} />`
            : html`<${Tree} prefix="" selected=${keyOrPrefix} reloadKey=${reloadKey} />`}
        </div>
      </section>
      <div class="stack">
        ${keyOrPrefix
          ? html`<${Key} key=${keyOrPrefix} name=${keyOrPrefix} reloadKey=${reloadKey} onChange=${refresh} />`
          : html`<div class="card"><${Empty}>Select a key. Press <kbd>/</kbd> to search, or use the arrow keys to navigate.<//></div>`}
      </div>
    </div>
    ${dialog}`;
}

function NewKey({ onClose }) {
  const create = async ({ elements: { key, value, lease } }) => {
    const name = fromText(key.value);
    const expected = { ...ABSENT, lease: lease.value ? parseLeaseId(lease.value) : undefined };
    await compareAndSwap(name, expected, fromText(value.value));
    navigate('keys', name);
  };
  return html`
    <${Confirm} title="New key" confirmLabel="Create" action=${create} onClose=${onClose}>
      <label>Key<input name="key" class="mono" required /></label>
      <label>Value<textarea name="value" rows="6" /></label>
      <label>Lease ID (optional)<input name="lease" class="mono" autocomplete="off" /></label>
    <//>`;
}
