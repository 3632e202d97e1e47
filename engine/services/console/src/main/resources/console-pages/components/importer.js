// The dialog that imports an export file.
import { escapeBytes, number, pluralize, size } from '../core/text.js';
import { importKeys, parseFile } from '../core/transfer.js';
import { html, useEffect, useQuery, useRef, useState } from '../core/hooks.js';
import { Checkbox, Confirm, ErrorMessage, hintFor, KeySample } from './common.js';

const SAMPLE_KEYS = 5;

export function Import({ onClose }) {
  const [file, setFile] = useState();
  const [overwrite, setOverwrite] = useState(false);
  const [includeLeased, setIncludeLeased] = useState(false);
  const [valuesAreEmpty, setValuesAreEmpty] = useState(false);
  const [progress, setProgress] = useState(0);
  const controller = useRef();
  const stop = () => controller.current?.abort();
  useEffect(() => stop, []);
  const { data: entries = [], error } = useQuery(async () => file && parseFile(file), [file]);
  const selected = entries.filter(entry => includeLeased || !entry.leased);
  const leasedCount = entries.filter(entry => entry.leased).length;
  // etcdctl omits an empty value, so such a file looks like the output of --keys-only.
  const lacksValues = entries.length > 0 && !entries.some(entry => entry.hasValue);
  const selectFile = event => {
    setFile(event.target.files[0]);
    setValuesAreEmpty(false);
  };
  const run = async () => {
    controller.current = new AbortController();
    setProgress(0);
    const outcome = await importKeys(selected, overwrite, setProgress, controller.current.signal);
    if (outcome.done < selected.length) throw new Error(describeFailure(outcome, selected, overwrite));
    const skipped = entries.length - selected.length;
    return `Import complete: ${describeCounts(outcome, overwrite)}, ${number(skipped)} with a lease skipped.`;
  };
  return html`
    <${Confirm} title="Import keys" confirmLabel="Import" danger=${overwrite}
      disabled=${!selected.length || (lacksValues && !valuesAreEmpty)}
      busyLabel="${number(progress)} of ${number(selected.length)}…" action=${run} onStop=${stop} onClose=${onClose}>
      <label>An export of the console, or the output of etcdctl get -w json
        <input type="file" accept=".json" required onChange=${selectFile} />
      </label>
      <${ErrorMessage} error=${error} />
      ${entries.length > 0 && html`<${Contents} entries=${entries} />`}
      ${lacksValues && html`
        <p class="note warn">The file has no values. If it comes from <code>--keys-only</code>, export it again without that flag.</p>
        <${Checkbox} name="empty" checked=${valuesAreEmpty} onChange=${event => setValuesAreEmpty(event.target.checked)}>
          The values are really empty
        <//>`}
      <${Checkbox} name="overwrite" checked=${overwrite} onChange=${event => setOverwrite(event.target.checked)}>
        Overwrite existing keys, and detach them from their leases
      <//>
      ${leasedCount > 0 && html`
        <${Checkbox} name="leased" checked=${includeLeased} onChange=${event => setIncludeLeased(event.target.checked)}>
          Include ${pluralize(leasedCount, 'key')} that had a lease, and will no longer expire
        <//>`}
      <p>The import is not atomic. If it stops, the keys written so far remain. No keys are deleted.</p>
    <//>`;
}

function Contents({ entries }) {
  const names = entries.slice(0, SAMPLE_KEYS).map(entry => entry.name);
  const bytes = entries.reduce((sum, entry) => sum + entry.value.length, 0);
  return html`<${KeySample} count=${entries.length} names=${names} caption="with ${size(bytes)} of values" />`;
}

const describeCounts = ({ done, existing }, overwrite) =>
  `${number(done - existing)} created, ${number(existing)} ${overwrite ? 'overwritten' : 'already existed'}`;

function describeFailure(outcome, entries, overwrite) {
  const { done, error, uncertain } = outcome;
  return [
    `The import stopped at ${escapeBytes(entries[done].name)}${error ? `: ${error.message.replace(/\.$/, '')}` : ''}.`,
    `Before that key: ${describeCounts(outcome, overwrite)}.`,
    uncertain ? `The next ${pluralize(uncertain, 'key')} may or may not have been written.` : '',
    `Not imported: ${pluralize(entries.length - done - uncertain, 'key')}.`,
    error?.isRejected ? `${hintFor(error) ?? 'Correct the cause.'} Then import the same file again.` : 'You can import the same file again.',
  ].join(' ');
}
