// The editor for the value of a v3 or v2 key.
import { useDraft } from '../core/drafts.js';
import { fromHex, jsonRegression, toHex } from '../core/formats.js';
import { fromText, toText } from '../core/text.js';
import { html, useAction, useLayoutEffect, useRef, useState } from '../core/hooks.js';
import { ErrorMessage } from './common.js';
import { Diff } from './value.js';

export const JsonWarning = ({ problem }) => html`
  <p class="note warn" role="alert">
    <strong>The current value is valid JSON, but the new one is not.</strong> Clients that parse it may fail.
    <br /><code>${problem}</code>
  </p>`;

export const Saved = () => html`<p class="note good" role="status">Saved.</p>`;

const expires = version => Boolean(version.lease || version.ttl);

/**
 * write(expected, value) saves the value. On a conflict, it throws an error with the `latest` version.
 * onDone(isSaved) closes the editor.
 */
export function Editor({ initial, write, onDone }) {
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
      await write(expected, value);
    } catch (error) {
      if (error.latest) {
        setExpected(error.latest);
        setRejectedValue(value);
      }
      throw error;
    }
    onDone(true);
  });
  const edit = event => {
    setDraft(event.target.value);
    setJsonProblem(null);
  };
  const losesExpiry = original.expires && !expires(expected);
  const label = losesExpiry ? 'Save without expiry' : rejectedValue !== null ? 'Overwrite' : jsonProblem ? 'Save anyway' : 'Save';
  // A warning moves the buttons and replaces Save, so a double click or a held Enter key cannot confirm it.
  return html`
    <form class="stack" onSubmit=${save.run}>
      <label>${inHex ? 'Value (hex)' : 'Value'}
        <textarea ref=${textarea} rows="9" spellcheck=${false} value=${draft} onInput=${edit} />
      </label>
      <${ErrorMessage} error=${save.error} />
      ${rejectedValue !== null && html`
        <p>Changes from the current value to your version:</p>
        <${Diff} before=${expected.value} after=${rejectedValue} />`}
      ${losesExpiry && html`<p class="note warn" role="alert">This key was to expire. If you save it now, it is permanent.</p>`}
      ${jsonProblem && html`<${JsonWarning} problem=${jsonProblem} />`}
      <div class="row end">
        <button type="button" onClick=${() => onDone(false)}>Cancel</button>
        <button key=${label} class=${label === 'Save' ? 'primary' : 'danger'} disabled=${save.busy}>${label}</button>
      </div>
    </form>`;
}
