// The card that shows and edits the value of a v3 or v2 key.
import { useDraft } from '../core/drafts.js';
import { fromHex, jsonRegression, toHex } from '../core/formats.js';
import { ABSENT } from '../core/store.js';
import { fromText, toText } from '../core/text.js';
import { html, useAction, useLayoutEffect, useRef, useState } from '../core/hooks.js';
import { Card, Empty, ErrorMessage } from './common.js';
import { Diff, Value } from './value.js';

export const JsonWarning = ({ problem }) => html`
  <p class="note warn" role="alert">
    <strong>The current value is valid JSON, but the new one is not.</strong> Clients that parse it may fail.
    <br /><code>${problem}</code>
  </p>`;

/**
 * write(expected, value) saves the value and returns the new version. On a conflict, it throws an error with the `latest` version.
 * onEdited(version) is called when the editor has closed, without a version if nothing was saved.
 * The editor stays open when `current` changes, even if the key no longer exists.
 */
export function ValueCard({ title, details, absentText, current, writable, mayInheritExpiry, write, onEdited, onDelete }) {
  const [isEditing, setEditing] = useState(false);
  // The outcome of the last edit.
  const [outcome, setOutcome] = useState();
  const editButton = useRef();
  useLayoutEffect(() => outcome && editButton.current?.focus(), [outcome]);
  const done = saved => {
    setEditing(false);
    setOutcome({ savedRevision: saved?.revision });
    onEdited(saved);
  };
  const exists = current !== ABSENT;
  const buttons = writable && exists && !isEditing && html`
    <button onClick=${onDelete}>Delete…</button>
    <button ref=${editButton} class="primary" onClick=${() => setEditing(true)}>Edit</button>`;
  const viewer = exists ? html`<${Value} bytes=${current.value} />` : html`<${Empty}>${absentText}<//>`;
  return html`
    <${Card} title=${title} aside=${buttons}>
      <div class="body stack">
        ${exists && html`<p class="muted">${details}</p>`}
        ${!isEditing && outcome?.savedRevision === current.revision && html`<p class="note good" role="status">Saved.</p>`}
        ${isEditing ? html`<${Editor} initial=${current} mayInheritExpiry=${mayInheritExpiry} write=${write} onDone=${done} />` : viewer}
      </div>
    <//>`;
}

const expires = version => Boolean(version.lease || version.ttl);

function Editor({ initial, mayInheritExpiry, write, onDone }) {
  // A textarea would convert carriage returns to line feeds.
  const [inHex] = useState(() => toText(initial.value) === null || initial.value.includes('\r'));
  const [original] = useState(() => ({ text: (inHex ? toHex : toText)(initial.value), expires: expires(initial) }));
  const [draft, setDraft] = useState(original.text);
  useDraft(draft !== original.text);
  const textarea = useRef();
  useLayoutEffect(() => textarea.current.focus(), []);
  const [expected, setExpected] = useState(initial);
  const [rejectedValue, setRejectedValue] = useState(null);
  const [jsonProblem, setJsonProblem] = useState(null);
  const save = useAction(async () => {
    const value = (inHex ? fromHex : fromText)(draft);
    const problem = jsonRegression(expected.value, value);
    if (problem && !jsonProblem) return setJsonProblem(problem);
    try {
      onDone(await write(expected, value));
    } catch (error) {
      if (error.latest) {
        setExpected(error.latest);
        setRejectedValue(value);
      }
      throw error;
    }
  });
  const edit = event => {
    setDraft(event.target.value);
    setJsonProblem(null);
  };
  const expiryWarning = original.expires
    ? !expires(expected) && 'This key was to expire. If you save it now, it is permanent.'
    : mayInheritExpiry && expected === ABSENT
      && 'This key may have expired with its directory. If you save it now, it is permanent, unless its directory still has a TTL.';
  const label = expiryWarning ? 'Save without expiry' : rejectedValue !== null ? 'Overwrite' : jsonProblem ? 'Save anyway' : 'Save';
  // A warning moves the buttons and replaces Save, so a double click or a held Enter key cannot confirm it.
  return html`
    <form class="stack" onSubmit=${save.run}>
      <label>${inHex ? 'Value (hex)' : 'Value'}
        <textarea ref=${textarea} rows="9" spellcheck=${false} readOnly=${!!save.busy} value=${draft} onInput=${edit} />
      </label>
      <${ErrorMessage} error=${save.error} />
      ${rejectedValue !== null && html`
        <p>Changes from the current value to your version:</p>
        <${Diff} before=${expected.value} after=${rejectedValue} />`}
      ${expiryWarning && html`<p class="note warn" role="alert">${expiryWarning}</p>`}
      ${jsonProblem && html`<${JsonWarning} problem=${jsonProblem} />`}
      <div class="row end">
        <button type="button" disabled=${save.busy} onClick=${() => onDone()}>Cancel</button>
        <button key=${label} class=${label === 'Save' ? 'primary' : 'danger'} disabled=${save.busy}>${label}</button>
      </div>
    </form>`;
}
