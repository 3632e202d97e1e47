// One key: its value, an editor, and its history.
import { fromHex, toHex } from '../core/formats.js';
import { ABSENT, read, swap } from '../core/store.js';
import { fromText, number, show, toText } from '../core/text.js';
import { html, useAction, useAnswer, useEffect, usePages, useState } from '../core/view.js';
import { Badge, Card, Confirm, Empty, Failure, Loaded } from './basics.js';
import { Difference, Value } from './value.js';

export function Key({ name, stamp, onChange }) {
  const current = useAnswer(signal => read(name, 0, signal), [name]);
  const history = usePages('history', { key: btoa(name) }, stamp);
  const [firstStamp] = useState(stamp);
  useEffect(() => void (stamp !== firstStamp && current.reload()), [stamp]);
  const shared = { name, onChange, writable: history.data?.writable };
  return html`
    <${Loaded} answer=${current}>${now => html`
      <${Current} ...${shared} now=${now} />
      <${Loaded} answer=${history}>
        ${page => page.rows.length > 0 && html`<${History} key=${now.revision} ...${shared} ...${page} now=${now} more=${history.more} />`}
      <//>`}
    <//>`;
}

function Current({ name, now, writable, onChange }) {
  const [mode, setMode] = useState();
  const done = () => {
    setMode();
    onChange();
  };
  const exists = now !== ABSENT;
  const buttons = writable && exists && mode !== 'edit' && html`
    <button onClick=${() => setMode('delete')}>Delete…</button>
    <button class="primary" onClick=${() => setMode('edit')}>Edit</button>`;
  const reader = exists ? html`<${Value} bytes=${now.value} />` : html`<${Empty}>This key does not exist now.<//>`;
  return html`
    <${Card} title=${html`<span class="mono">${show(name)}</span>`} aside=${buttons}>
      <div class="body stack">
        ${exists && html`
          <p class="quiet">
            Changed at revision ${number(now.revision)} · created at ${number(now.created)}
            ${now.lease && ` · lease ${BigInt(now.lease).toString(16)}`}
          </p>`}
        ${mode === 'edit' ? html`<${Editor} name=${name} opened=${now} onDone=${done} />` : reader}
      </div>
    <//>
    ${mode === 'delete' && html`
      <${Confirm} title="Delete this key" verb="Delete" danger action=${() => swap(name, now, null)} onClose=${done}>
        <p>This deletes <code>${show(name)}</code>, unless it has changed since you opened it. Its history can restore it until the
          next compaction.</p>
      <//>`}`;
}

function Editor({ name, opened, onDone }) {
  // A text area would turn each carriage return into a line feed.
  const [inHex] = useState(() => toText(opened.value) === null || opened.value.includes('\r'));
  const [draft, setDraft] = useState(() => (inHex ? toHex : toText)(opened.value));
  const [seen, setSeen] = useState(opened);
  const [refused, setRefused] = useState(null);
  const save = useAction(async () => {
    const mine = (inHex ? fromHex : fromText)(draft);
    try {
      await swap(name, seen, mine);
    } catch (error) {
      if (error.theirs) {
        setSeen(error.theirs);
        setRefused(mine);
      }
      throw error;
    }
    onDone();
  });
  // After a conflict the buttons stand elsewhere, so a double click overwrites nothing.
  return html`
    <form class="stack" onSubmit=${save.run}>
      <label>${inHex ? 'Value, as bytes in hex' : 'Value'}
        <textarea rows="9" spellcheck=${false} value=${draft} onInput=${event => setDraft(event.target.value)} />
      </label>
      <${Failure} error=${save.error} />
      ${refused !== null && html`
        <p>Your value would change theirs like this:</p>
        <${Difference} before=${seen.value} after=${refused} />`}
      <div class="row end">
        <button type="button" onClick=${onDone}>Cancel</button>
        ${refused === null
          ? html`<button key="save" class="primary" disabled=${save.busy}>Save</button>`
          : html`<button key="replace" class="danger" disabled=${save.busy}>Replace theirs</button>`}
      </div>
    </form>`;
}

function History({ name, now, rows, next, compacted, writable, more, onChange }) {
  const [picked, pick] = useState();
  const at = Math.max(0, rows.findIndex(row => row.revision === picked));
  const change = rows[at];
  const [againstNow, setAgainstNow] = useState(false);
  const versions = useAnswer(
    signal => Promise.all([rows[at + 1], change].map(row => (row ? read(name, row.readAt, signal) : ABSENT))),
    [change.readAt, rows[at + 1]?.readAt]);
  const restore = useAction(value => swap(name, now, value).then(onChange));
  const caption = rows[at + 1] ? `What revision ${number(change.revision)} changed` : `The value at revision ${number(change.revision)}`;
  return html`
    <${Card} title="History" aside=${compacted > 0 && html`<small>compacted up to ${number(compacted)}</small>`}>
      <div class="body history">
        <div class="changes">
          ${rows.map(row => html`
            <button class="item" aria-current=${row === change} onClick=${() => pick(row.revision)}>
              <span class="mono grow">${number(row.revision)}</span>
              ${row.deleted && html`<${Badge} tone="bad">deleted<//>`}
              ${row.created && html`<${Badge} tone="good">created<//>`}
              ${row.revision === now.revision && html`<${Badge} tone="accent">now<//>`}
            </button>`)}
          ${next && html`<button class="item more" onClick=${more}>Older</button>`}
        </div>
        <div class="stack">
          <${Loaded} answer=${versions}>${([before, after]) => html`
            <div class="row">
              <span class="quiet grow">${againstNow ? 'What restoring it would change' : caption}</span>
              <label class="check"><input type="checkbox" checked=${againstNow} onChange=${() => setAgainstNow(!againstNow)} />Against now</label>
              ${writable && !change.deleted && change.revision !== now.revision && html`
                <button disabled=${restore.busy} onClick=${() => restore.run(after.value)}>Restore</button>`}
            </div>
            <${Failure} error=${restore.error} />
            <${Difference} before=${(againstNow ? now : before).value} after=${after.value} />`}
          <//>
        </div>
      </div>
    <//>`;
}
