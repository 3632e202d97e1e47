import { ABSENT, compareAndSwap } from '../core/store.js';
import { fromText } from '../core/text.js';
import { html, navigate, useState } from '../core/hooks.js';
import { Confirm, Empty, Heading, SegmentedControl } from '../components/common.js';
import { Key } from '../components/key.js';
import { handleArrowKeys, SearchResults, Tree } from '../components/tree.js';

export default function Keys({ keyOrPrefix }) {
  const [text, setText] = useState('');
  const [scope, setScope] = useState('Keys');
  const [creating, setCreating] = useState(false);
  const [reloadKey, setReloadKey] = useState();
  const refresh = () => setReloadKey({});
  const create = async form => {
    const name = fromText(form.key.value);
    await compareAndSwap(name, ABSENT, fromText(form.value.value));
    navigate('keys', name);
    refresh();
  };
  return html`
    <${Heading} title="Keys" description="Browse and edit keys. A change is saved only if the key has not been modified since it was loaded.">
      <button onClick=${refresh}>Refresh</button>
      <button onClick=${() => setCreating(true)}>New key…</button>
    <//>
    <div class="split">
      <section class="card key-browser" onKeyDown=${handleArrowKeys}>
        <input type="search" aria-label="Search" placeholder="Search all keys" value=${text} onInput=${e => setText(e.target.value)} />
        ${text && html`<${SegmentedControl} label="Search in" options=${['Keys', 'Keys and values']} value=${scope} onChange=${setScope} />`}
        <div class="scroll tree" key="${scope}:${text}">
          ${text
            ? html`<${SearchResults} text=${text} values=${scope !== 'Keys'} selected=${keyOrPrefix} />`
            : html`<${Tree} prefix="" selected=${keyOrPrefix} reloadKey=${reloadKey} />`}
        </div>
      </section>
      <div class="stack">
        ${keyOrPrefix
          ? html`<${Key} key=${keyOrPrefix} name=${keyOrPrefix} reloadKey=${reloadKey} onChange=${refresh} />`
          : html`<div class="card"><${Empty}>Select a key. Press <kbd>/</kbd> to search, or use the arrow keys to navigate.<//></div>`}
      </div>
    </div>
    ${creating && html`
      <${Confirm} title="New key" confirmLabel="Create" action=${create} onClose=${() => setCreating(false)}>
        <label>Key<input name="key" class="mono" required /></label>
        <label>Value<textarea name="value" rows="6" /></label>
      <//>`}`;
}
