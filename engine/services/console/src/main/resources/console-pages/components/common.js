// Basic components shared by all screens.
import { useDraft } from '../core/drafts.js';
import { escapeBytes, number, pluralize } from '../core/text.js';
import { html, link, useAction, useEvent, useLayoutEffect, useRef, useState } from '../core/hooks.js';

const circle = (x, y, r) => `M${x - r} ${y}a${r} ${r} 0 1 0 ${2 * r} 0a${r} ${r} 0 1 0 ${-2 * r} 0`;
const ICONS = {
  cluster: `${circle(12, 5, 3)}${circle(5, 18, 3)}${circle(19, 18, 3)}M10 8l-4 7M14 8l4 7M8 18h8`,
  keys: `${circle(8, 16, 4.5)}M11.5 12.5L20 4M16.5 8l3 3`,
  v2: 'M3 5h7l2 3h9v11H3z',
  watch: 'M2 12h5l3-8 4 16 3-8h5',
  prefixes: 'M3 4h18v16H3zM12 4v16M12 13h9M17 13v7',
  leases: `${circle(12, 12, 9)}M12 7v5l3 3`,
  access: `${circle(12, 8, 4)}M4 21c1-8 15-8 16 0`,
  maintenance: `M3 7h10M19 7h2M3 17h2M11 17h10${circle(16, 7, 3)}${circle(8, 17, 3)}`,
  support: `${circle(12, 12, 9)}M12 11v6M12 7v.5`,
  theme: 'M20 14A8.5 8.5 0 1 1 10 4a7 7 0 0 0 10 10z',
  directory: 'M9 6l6 6-6 6',
  leaf: circle(12, 12, 2),
};

// The next step for the errors of etcd's API that do not state one.
const HINTS = new Map([
  ['etcdserver: permission denied', 'Your roles must permit this for all affected keys; see Users & roles.'],
  ['etcdserver: no leader', 'This needs a quorum of members.'],
  ['etcdserver: request timed out', 'The cluster may have no quorum.'],
  ['etcdserver: rpc not supported for learner', 'This member is a learner. Open the console of a voting member.'],
  ['etcdserver: mvcc: database space exceeded', 'The store is full; the Cluster screen shows how to recover.'],
  ['etcdserver: request is too large', 'The member needs a larger --max-request-bytes for this value.'],
  ['etcdserver: requested lease not found', 'The lease has expired, or its ID is wrong.'],
  ['etcdserver: invalid auth management', 'While authentication is enabled, the user root must exist and keep the role root.'],
  ['bcrypt: password length exceeds 72 bytes', 'Use a shorter password.'],
]);

export const hintFor = error => HINTS.get(error.message.split(', ')[0]);

function describeError(error) {
  const nextSteps = [hintFor(error), error.uncertain && 'The change may still be applied.'].filter(Boolean);
  return nextSteps.length ? [error.message.replace(/\.?$/, '.'), ...nextSteps].join(' ') : error.message;
}

export const Icon = ({ name }) => html`<svg class="icon" viewBox="0 0 24 24" aria-hidden="true"><path d=${ICONS[name]} /></svg>`;
export const Badge = ({ tone = '', children }) => html`<span class="badge ${tone}">${children}</span>`;
export const Empty = ({ children }) => html`<p class="empty">${children}</p>`;
export const ErrorMessage = ({ error }) => error && html`<p class="note bad" role="alert">${describeError(error)}</p>`;
export const KeyLink = ({ name }) => html`<a class="mono wrap" href=${link('keys', name)}>${escapeBytes(name)}</a>`;
export const Meter = ({ ratio }) => html`<span class="meter"><span style=${{ width: `${Math.min(100, ratio * 100)}%` }} /></span>`;

export const Heading = ({ title, description, children }) => html`
  <header class="row"><div class="grow"><h1>${title}</h1><p class="muted">${description}</p></div>${children}</header>`;

export const Card = ({ title, aside, children }) => html`
  <section class="card"><header class="row"><h2 class="grow">${title}</h2>${aside}</header>${children}</section>`;

/** Renders a useQuery result with the function passed as its child. The wrapper element keeps the order of siblings stable. */
export const QueryResult = ({ result, children }) => html`
  <div class="contents">
    <${ErrorMessage} error=${result.error} />
    ${result.data ? children(result.data) : !result.error && html`<p class="empty loading">Loading…</p>`}
  </div>`;

/**
 * Each row is an array of cells. With `wrap`, a narrow screen shows the cells of a row on several lines.
 * Rows with buttons need `rowKeys`, or the keyboard focus would pass to another row when the rows change.
 */
export function Table({ columns, rows, rowKeys, empty, wrap }) {
  if (!rows.length) return html`<${Empty}>${empty}<//>`;
  const cell = (content, i) => html`<td data-column=${columns?.[i]}>${content}</td>`;
  return html`
    <div class="scroll">
      <table class=${wrap && 'wrapping'}>
        ${columns && html`<thead><tr>${columns.map(name => html`<th>${name}</th>`)}</tr></thead>`}
        <tbody>${rows.map((cells, i) => html`<tr key=${rowKeys?.[i]}>${cells.map(cell)}</tr>`)}</tbody>
      </table>
    </div>`;
}

/** The button that continues a usePagedQuery result. */
export const ShowMore = ({ pages }) => pages.data?.next && html`
  <button type="button" class="item more" onClick=${pages.more}>Show more</button>`;

export const SegmentedControl = ({ label, options, value, onChange }) => html`
  <div class="segmented" role="group" aria-label=${label}>
    ${options.map(option => html`
      <button type="button" aria-pressed=${option === value} onClick=${() => onChange(option)}>${option}</button>`)}
  </div>`;

/** Shows a number of keys, and the names of the first ones. */
export const KeySample = ({ count, names, caption }) => html`
  <div class="inset" role="status">
    <strong>${pluralize(count, 'key')}</strong> ${caption}
    ${names.map(name => html`<code class="truncate">${escapeBytes(name)}</code>`)}
    ${count > names.length && html`<small>and ${number(count - names.length)} more</small>`}
  </div>`;

/** A button in a table row that opens a dialog. Its accessible name includes the subject of the row. */
export const RowAction = ({ label, of, ...button }) => html`
  <button class="small" aria-label="${label}: ${of}" ...${button}>${label}…</button>`;

export const Checkbox = ({ children, ...input }) => html`
  <label class="check"><input type="checkbox" ...${input} /><span>${children}</span></label>`;

/** Blocks its form until the user has typed the text, which must consist of letters or digits. */
export const TypeToConfirm = ({ text }) => html`
  <label>Type ${text} to confirm
    <input name="confirmation" autocomplete="off" autocapitalize="none" pattern=${text} title="Type ${text}" required />
  </label>`;

/**
 * A confirmation dialog. On submit, it shows the result of action(form), or closes if the action returns nothing.
 * Without an action, it only shows its content. With onStop, a running action can be stopped, and the dialog
 * stays open to show its outcome.
 */
export function Confirm({ title, confirmLabel, busyLabel, danger, disabled, action, onStop, onClose, children }) {
  const dialog = useRef();
  // A text area holds a draft. Only Cancel discards that, and Escape does not.
  const [draft, setDraft] = useState(null);
  const submit = useAction(async event => {
    const result = await action(event.target);
    setDraft(null);
    return result ?? dialog.current?.close();
  });
  useDraft(draft !== null && !submit.busy);
  useLayoutEffect(() => dialog.current.showModal(), []);
  const canStop = onStop && submit.busy;
  const cancel = event => {
    event.preventDefault();
    if (canStop) onStop();
    else if (event.type === 'cancel' && draft !== null) setDraft('warned');
    else dialog.current.close();
  };
  // A browser does not let a page prevent two cancel events in a row, so the key itself must be prevented.
  useEvent('keydown', event => {
    if (event.key !== 'Escape' || draft === null) return;
    event.preventDefault();
    setDraft('warned');
  });
  const cancelLabel = canStop ? 'Stop' : submit.result || submit.busy || !action ? 'Close' : 'Cancel';
  // The cancel event of a file input bubbles, and must not close the dialog.
  return html`
    <dialog ref=${dialog} class="card" aria-label=${title} onClose=${onClose}
      onCancel=${event => event.target === dialog.current && cancel(event)}>
      <form class="stack" onSubmit=${submit.run}
        onInput=${({ target }) => target.matches('textarea') && setDraft(target.value ? 'typed' : null)}>
        <h1>${title}</h1>
        ${submit.result
          ? html`<div class="note good stack" role="status">${submit.result}</div>`
          : html`<fieldset class="stack" disabled=${submit.busy}>${children}</fieldset>`}
        <${ErrorMessage} error=${submit.error} />
        ${draft === 'warned' && html`<p class="note warn" role="alert">The value is not saved. To discard it, select Cancel.</p>`}
        <div class="row end">
          <button type="button" onClick=${cancel}>${cancelLabel}</button>
          ${action && !submit.result && html`
            <button class=${danger ? 'danger' : 'primary'} disabled=${submit.busy || disabled}>
              ${submit.busy ? (busyLabel ?? 'In progress…') : confirmLabel}
            </button>`}
        </div>
      </form>
    </dialog>`;
}

/** Names are shown with escapes, so a user may type one into a field that takes it literally. */
export const EscapeHint = ({ text }) => /\\(x[\da-f]{2}|u\{|n|\\)/i.test(text) && html`
  <p class="muted" role="status">A backslash has no special meaning in this field. Type the character that the escape stands for.</p>`;
