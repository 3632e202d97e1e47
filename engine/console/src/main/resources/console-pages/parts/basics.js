// The small parts that screens are made of.
import { show } from '../core/text.js';
import { html, link, useAction, useLayoutEffect, useRef } from '../core/view.js';

const circle = (x, y, r) => `M${x - r} ${y}a${r} ${r} 0 1 0 ${2 * r} 0a${r} ${r} 0 1 0 ${-2 * r} 0`;
const ICONS = {
  cluster: `${circle(12, 5, 3)}${circle(5, 18, 3)}${circle(19, 18, 3)}M10 8l-4 7M14 8l4 7M8 18h8`,
  keys: `${circle(8, 16, 4.5)}M11.5 12.5L20 4M16.5 8l3 3`,
  watch: 'M2 12h5l3-8 4 16 3-8h5',
  prefixes: 'M3 4h18v16H3zM12 4v16M12 13h9M17 13v7',
  leases: `${circle(12, 12, 9)}M12 7v5l3 3`,
  access: `${circle(12, 8, 4)}M4 21c1-8 15-8 16 0`,
  upkeep: `M3 7h10M19 7h2M3 17h2M11 17h10${circle(16, 7, 3)}${circle(8, 17, 3)}`,
  support: `${circle(12, 12, 9)}M12 11v6M12 7v.5`,
  theme: 'M20 14A8.5 8.5 0 1 1 10 4a7 7 0 0 0 10 10z',
  folder: 'M9 6l6 6-6 6',
  leaf: circle(12, 12, 2),
};

export const Icon = ({ name }) => html`<svg class="icon" viewBox="0 0 24 24" aria-hidden="true"><path d=${ICONS[name]} /></svg>`;
export const Badge = ({ tone = '', children }) => html`<span class="badge ${tone}">${children}</span>`;
export const Empty = ({ children }) => html`<p class="empty">${children}</p>`;
export const Failure = ({ error }) => error && html`<p class="note bad" role="alert">${error.message}</p>`;
export const KeyLink = ({ name }) => html`<a class="mono" href=${link('keys', name)}>${show(name)}</a>`;
export const Meter = ({ share }) => html`<span class="meter"><span style=${{ width: `${Math.min(100, share * 100)}%` }} /></span>`;

export const Heading = ({ title, about, children }) => html`
  <header class="row"><div class="grow"><h1>${title}</h1><p class="quiet">${about}</p></div>${children}</header>`;

export const Card = ({ title, aside, children }) => html`
  <section class="card"><header class="row"><h2 class="grow">${title}</h2>${aside}</header>${children}</section>`;

/** Shows an answer of useAnswer by the function that is its child. The element around it keeps its place among its siblings. */
export const Loaded = ({ answer, children }) => html`
  <div class="contents">
    <${Failure} error=${answer.error} />
    ${answer.data ? children(answer.data) : !answer.error && html`<p class="empty loading">Loading…</p>`}
  </div>`;

/** Each row is an array of cells. */
export function Table({ columns, rows, empty }) {
  if (!rows.length) return html`<${Empty}>${empty}<//>`;
  return html`
    <div class="scroll">
      <table>
        ${columns && html`<thead><tr>${columns.map(name => html`<th>${name}</th>`)}</tr></thead>`}
        <tbody>${rows.map(cells => html`<tr>${cells.map(cell => html`<td>${cell}</td>`)}</tr>`)}</tbody>
      </table>
    </div>`;
}

export const Choice = ({ label, options, value, onChange }) => html`
  <div class="choice" role="group" aria-label=${label}>
    ${options.map(option => html`
      <button type="button" aria-pressed=${option === value} onClick=${() => onChange(option)}>${option}</button>`)}
  </div>`;

/** Says what will happen, and does it when the person agrees. What action(form) gives is shown; if that is nothing, it closes. */
export function Confirm({ title, verb, danger, action, onClose, children }) {
  const dialog = useRef();
  const deed = useAction(async event => (await action(event.target)) ?? dialog.current?.close());
  useLayoutEffect(() => dialog.current.showModal(), []);
  return html`
    <dialog ref=${dialog} class="card" aria-label=${title} onClose=${onClose}>
      <form class="stack" onSubmit=${deed.run}>
        <h1>${title}</h1>
        ${deed.result ? html`<div class="note good stack" role="status">${deed.result}</div>` : children}
        <${Failure} error=${deed.error} />
        <div class="row end">
          <button type="button" onClick=${() => dialog.current.close()}>${deed.result || deed.busy ? 'Close' : 'Cancel'}</button>
          ${!deed.result && html`
            <button class=${danger ? 'danger' : 'primary'} disabled=${deed.busy}>${deed.busy ? 'Working…' : verb}</button>`}
        </div>
      </form>
    </dialog>`;
}
