import { ABSENT, swap } from '../core/store.js';
import { fromText } from '../core/text.js';
import { go, html, useState } from '../core/view.js';
import { Choice, Confirm, Empty, Heading } from '../parts/basics.js';
import { Key } from '../parts/key.js';
import { arrowKeys, Hits, Tree } from '../parts/tree.js';

export default function Keys({ subject }) {
  const [text, setText] = useState('');
  const [scope, setScope] = useState('Names');
  const [creating, setCreating] = useState(false);
  const [stamp, setStamp] = useState();
  const refresh = () => setStamp({});
  const create = async form => {
    const name = fromText(form.key.value);
    await swap(name, ABSENT, fromText(form.value.value));
    go('keys', name);
    refresh();
  };
  return html`
    <${Heading} title="Keys" about="Every change is made only if the key is still as you see it.">
      <button onClick=${refresh}>Refresh</button>
      <button onClick=${() => setCreating(true)}>New key…</button>
    <//>
    <div class="split">
      <section class="card finder" onKeyDown=${arrowKeys}>
        <input type="search" aria-label="Search" placeholder="Search all keys" value=${text} onInput=${e => setText(e.target.value)} />
        ${text && html`<${Choice} label="Search in" options=${['Names', 'Names and values']} value=${scope} onChange=${setScope} />`}
        <div class="scroll tree" key="${scope}:${text}">
          ${text
            ? html`<${Hits} text=${text} values=${scope !== 'Names'} chosen=${subject} />`
            : html`<${Tree} prefix="" chosen=${subject} stamp=${stamp} />`}
        </div>
      </section>
      <div class="stack">
        ${subject
          ? html`<${Key} key=${subject} name=${subject} stamp=${stamp} onChange=${refresh} />`
          : html`<div class="card"><${Empty}>Choose a key. <kbd>/</kbd> searches, and the arrow keys walk the tree.<//></div>`}
      </div>
    </div>
    ${creating && html`
      <${Confirm} title="New key" verb="Create" action=${create} onClose=${() => setCreating(false)}>
        <label>Key<input name="key" class="mono" required /></label>
        <label>Value<textarea name="value" rows="6" /></label>
      <//>`}`;
}
