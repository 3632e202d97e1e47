// The two ways to a key: the tree, and the hits of a search.
import { ask } from '../core/api.js';
import { counted, fromText, number, show } from '../core/text.js';
import { html, link, pause, useEffect, usePages, useState, useTask } from '../core/view.js';
import { Badge, Empty, Failure, Icon, Loaded } from './basics.js';

const TYPING_MILLIS = 150;
const ROUNDS_MAX = 10;
const HITS_ENOUGH = 100;

/** What stands directly below a prefix. A new stamp loads it again. */
export function Tree({ prefix, chosen, stamp }) {
  const pages = usePages('children', { key: btoa(prefix) }, stamp);
  const item = row => {
    const name = atob(row.key);
    const shared = { key: row.key, name, label: show(name.slice(prefix.length)) || '(the prefix itself)', chosen };
    return row.folder ? html`<${Folder} ...${shared} keys=${row.keys} stamp=${stamp} />` : html`<${Leaf} ...${shared} />`;
  };
  return html`
    <${Loaded} answer=${pages}>${({ rows, next }) => html`
      ${!rows.length && html`<${Empty}>There are no keys to show.<//>`}
      <ul>${rows.map(item)}${next && html`<li><button class="item more" onClick=${pages.more}>Show more</button></li>`}</ul>`}
    <//>`;
}

function Folder({ name, label, keys, chosen, stamp }) {
  const [open, setOpen] = useState(chosen.startsWith(name));
  useEffect(() => setOpen(was => was || chosen.startsWith(name)), [chosen]);
  return html`
    <li>
      <button class="item" aria-expanded=${open} onClick=${() => setOpen(!open)}>
        <${Icon} name="folder" /><span class="mono grow cut">${label}</span><small>${number(keys)}</small>
      </button>
      ${open && html`<${Tree} prefix=${name} chosen=${chosen} stamp=${stamp} />`}
    </li>`;
}

const Leaf = ({ name, label, chosen, excerpt, deleted }) => html`
  <li>
    <a class="item" href=${link('keys', name)} title=${label} aria-current=${name === chosen}>
      <${Icon} name="leaf" />
      <span class="mono grow cut">${label}${excerpt && html`<br /><small>${show(atob(excerpt))}</small>`}</span>
      ${deleted && html`<${Badge} tone="bad">deleted<//>`}
    </a>
  </li>`;

/** One search. Its parent makes a new one for each text, which ends the request of the old one. */
export function Hits({ text, values, chosen }) {
  const [found, setFound] = useState({ rows: [], busy: true });
  const [run, setRun] = useState();
  useTask(async signal => {
    let { rows, next } = found;
    setFound({ ...found, busy: true, error: null });
    await pause(TYPING_MILLIS);
    try {
      for (let round = 1, busy = true; busy; round++) {
        const page = await ask('search', { text: btoa(fromText(text)), values, from: next }, signal);
        rows = [...rows, ...page.rows];
        next = page.next;
        busy = next !== null && round < ROUNDS_MAX && rows.length < found.rows.length + HITS_ENOUGH;
        setFound({ ...page, rows, busy });
      }
    } catch (error) {
      if (!signal.aborted) setFound(last => ({ ...last, busy: false, error }));
    }
  }, [run]);
  const { rows, next, total, left, busy, error } = found;
  const searched = `${next ? `${number(total - left)} of ` : ''}${counted(total, 'key')}`;
  return html`
    <p class="item quiet" role="status">${busy && 'Searching… '}${total >= 0 && `${counted(rows.length, 'hit')} in ${searched}`}</p>
    <${Failure} error=${error} />
    <ul>${rows.map(hit => html`<${Leaf} ...${hit} name=${atob(hit.key)} label=${show(atob(hit.key))} chosen=${chosen} />`)}</ul>
    ${next && !busy && html`<button class="item more" onClick=${() => setRun({})}>Search on</button>`}`;
}

/** Up and down go from row to row; right opens a folder; left closes it, or goes to its parent. */
export function arrowKeys(event) {
  const { key, target, currentTarget } = event;
  const rows = [...currentTarget.querySelectorAll('input, a.item, button.item')];
  const step = { ArrowDown: 1, ArrowUp: -1 }[key];
  if (step) {
    event.preventDefault();
    rows[rows.indexOf(target) + step]?.focus();
  } else if (target.getAttribute('aria-expanded') === { ArrowRight: 'false', ArrowLeft: 'true' }[key]) {
    target.click();
  } else if (key === 'ArrowLeft') {
    target.closest('ul')?.closest('li')?.firstElementChild.focus();
  }
}
