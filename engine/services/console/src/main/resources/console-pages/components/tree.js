// The key tree and the search results.
import { query } from '../core/api.js';
import { escapeBytes, excerpt, fromText, number, pluralize } from '../core/text.js';
import { html, link, sleep, useEffect, usePagedQuery, useQuery, useState, useTask } from '../core/hooks.js';
import { Badge, Empty, ErrorMessage, Icon, QueryResult, ShowMore } from './common.js';

const DEBOUNCE_MILLIS = 150;
const REQUESTS_MAX = 10;
const RESULTS_PER_RUN = 100;

/** Lists the direct children of a prefix. A new reloadKey reloads them. */
export function Tree({ prefix, selected, reloadKey }) {
  const pages = usePagedQuery('children', { key: btoa(prefix) }, reloadKey);
  // The child that contains the selected key is shown even if it is on a later page.
  const next = pages.data?.next;
  const isOnLaterPage = Boolean(next) && selected.startsWith(prefix) && selected >= atob(next);
  const child = isOnLaterPage && selected.slice(0, selected.indexOf('/', Math.max(1, prefix.length)) + 1 || undefined);
  const { data: selectedRow } = useQuery(async signal => {
    const page = child && (await query('children', { key: btoa(prefix), from: btoa(child) }, signal));
    return page && page.rows.find(row => atob(row.key) === child);
  }, [child, reloadKey]);
  const item = row => {
    const name = atob(row.key);
    const shared = { key: row.key, name, label: escapeBytes(name.slice(prefix.length)) || '(the prefix itself)', selected };
    return row.directory ? html`<${Directory} ...${shared} keys=${row.keys} reloadKey=${reloadKey} />` : html`<${Leaf} ...${shared} />`;
  };
  return html`
    <${QueryResult} result=${pages}>${({ rows }) => html`
      ${!rows.length && html`<${Empty}>No keys to show.<//>`}
      <ul>${rows.map(item)}<li><${ShowMore} pages=${pages} /></li>${selectedRow && item(selectedRow)}</ul>`}
    <//>`;
}

function Directory({ name, label, keys, selected, reloadKey }) {
  const [open, setOpen] = useState(selected.startsWith(name));
  useEffect(() => setOpen(wasOpen => wasOpen || selected.startsWith(name)), [selected]);
  return html`
    <li>
      <button class="item" aria-expanded=${open} onClick=${() => setOpen(!open)}>
        <${Icon} name="directory" /><span class="mono grow wrap">${label}</span><small>${number(keys)}</small>
      </button>
      ${open && html`<${Tree} prefix=${name} selected=${selected} reloadKey=${reloadKey} />`}
    </li>`;
}

const reveal = element => element?.scrollIntoView({ block: 'nearest' });

const Leaf = ({ name, label, selected, excerpt: match, deleted }) => html`
  <li>
    <a class="item" href=${link('keys', name)} aria-current=${name === selected} ref=${name === selected ? reveal : null}>
      <${Icon} name="leaf" />
      <span class="mono grow wrap">${label}${match && html`<small class="truncate">${excerpt(atob(match))}</small>`}</span>
      ${deleted && html`<${Badge} tone="bad">deleted<//>`}
    </a>
  </li>`;

/** Runs one search. The parent remounts this component when the text changes and on Refresh, which aborts the previous request. */
export function SearchResults({ text, values, selected }) {
  const [found, setFound] = useState({ rows: [], busy: true });
  const [run, setRun] = useState();
  useTask(async signal => {
    let { rows, next } = found;
    setFound({ ...found, busy: true, error: null });
    await sleep(DEBOUNCE_MILLIS);
    try {
      for (let requests = 1, busy = true; busy; requests++) {
        const page = await query('search', { text: btoa(fromText(text)), values, from: next }, signal);
        rows = [...rows, ...page.rows];
        next = page.next;
        busy = next !== null && requests < REQUESTS_MAX && rows.length < found.rows.length + RESULTS_PER_RUN;
        setFound({ ...page, rows, busy });
      }
    } catch (error) {
      if (!signal.aborted) setFound(last => ({ ...last, busy: false, error }));
    }
  }, [run]);
  const { rows, next, total, remaining, busy, error } = found;
  const searched = `${next ? `${number(total - remaining)} of ` : ''}${pluralize(total, 'key')}`;
  return html`
    <p class="item muted" role="status">${busy && 'Searching… '}${total >= 0 && `${pluralize(rows.length, 'result')} in ${searched}`}</p>
    <${ErrorMessage} error=${error} />
    <ul>${rows.map(result => html`<${Leaf} ...${result} name=${atob(result.key)} label=${escapeBytes(atob(result.key))} selected=${selected} />`)}</ul>
    ${next && !busy && html`<button class="item more" onClick=${() => setRun({})}>Continue search</button>`}`;
}

/** Up and Down move the focus. Right expands a directory. Left collapses it, or moves to its parent. */
export function handleArrowKeys(event) {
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
