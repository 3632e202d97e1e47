// The editor for the value of a v3 or v2 key.
import { fromHex, jsonRegression, toHex } from '../core/formats.js';
import { fromText, toText } from '../core/text.js';
import { html, useAction, useState } from '../core/hooks.js';
import { ErrorMessage } from './common.js';
import { Diff } from './value.js';

export const JsonWarning = ({ problem }) => html`
  <p class="note warn" role="alert">
    <strong>The current value is valid JSON, but the new one is not.</strong> Clients that parse it may fail.
    <br /><code>${problem}</code>
  </p>`;

/** write(expected, value) saves the value. On a conflict, it throws an error with the `latest` version. */
export function Editor({ initial, write, onDone }) {
  // A textarea would convert carriage returns to line feeds.
  const [inHex] = useState(() => toText(initial.value) === null || initial.value.includes('\r'));
  const [draft, setDraft] = useState(() => (inHex ? toHex : toText)(initial.value));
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
    onDone();
  });
  const edit = event => {
    setDraft(event.target.value);
    setJsonProblem(null);
  };
  const label = rejectedValue !== null ? 'Overwrite' : jsonProblem ? 'Save anyway' : 'Save';
  // A warning moves the buttons and replaces Save, so a double click or a held Enter key cannot confirm it.
  return html`
    <form class="stack" onSubmit=${save.run}>
      <label>${inHex ? 'Value (hex)' : 'Value'}
        <textarea rows="9" spellcheck=${false} value=${draft} onInput=${edit} />
      </label>
      <${ErrorMessage} error=${save.error} />
      ${rejectedValue !== null && html`
        <p>Changes from the current value to your version:</p>
        <${Diff} before=${expected.value} after=${rejectedValue} />`}
      ${jsonProblem && html`<${JsonWarning} problem=${jsonProblem} />`}
      <div class="row end">
        <button type="button" onClick=${onDone}>Cancel</button>
        <button key=${label} class=${label === 'Save' ? 'primary' : 'danger'} disabled=${save.busy}>${label}</button>
      </div>
    </form>`;
}
