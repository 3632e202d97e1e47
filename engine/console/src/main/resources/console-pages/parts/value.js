// A value to read, and the difference of two.
import { diff } from '../core/diff.js';
import { FORMATS, formatsOf } from '../core/formats.js';
import { size, toArray } from '../core/text.js';
import { download, html, useMemo, useState } from '../core/view.js';
import { Choice } from './basics.js';

const COLORED_MAX = 100_000;
const LINES_MAX = 4000;
const WORD = /("[^"\\]*(?:\\.[^"\\]*)*":?|[\w.+-]+)/;

const wordClass = word => (word.endsWith(':') ? 'name' : word.startsWith('"') ? 'string' : 'literal');
const colored = json => json.split(WORD).map((part, i) => (i % 2 ? html`<span class=${wordClass(part)}>${part}</span>` : part));

export function Value({ bytes }) {
  const formats = useMemo(() => (bytes ? formatsOf(bytes) : ['Text']), [bytes]);
  const [wanted, setWanted] = useState();
  const format = formats.includes(wanted) ? wanted : formats[0];
  const shown = useMemo(() => {
    const text = FORMATS[format](bytes);
    return ['JSON', 'Kubernetes'].includes(format) && text.length < COLORED_MAX ? colored(text) : text;
  }, [bytes, format]);
  return html`
    <div class="row">
      <${Choice} label="Form" options=${formats} value=${format} onChange=${setWanted} />
      <span class="quiet grow">${size(bytes.length)}</span>
      <button onClick=${() => download('value', [toArray(bytes)])}>Download</button>
    </div>
    <pre class="value ${format === 'Hex' ? '' : 'wrap'}" tabindex="0">${shown}</pre>`;
}

export function Difference({ before, after }) {
  const lines = useMemo(() => {
    const texts = name => [before, after].map(bytes => bytes && FORMATS[name](bytes));
    // Values that differ in their blanks alone are the same as JSON.
    const format = formatsOf(...[before, after].filter(Boolean)).find(name => new Set(texts(name)).size === 2);
    return format ? diff(...texts(format)) : [{ kind: 'gap', text: 'The value is the same.' }];
  }, [before, after]);
  return html`
    <pre class="diff wrap" tabindex="0">
      ${lines.slice(0, LINES_MAX).map(line => html`<span class=${line.kind}>${line.text}</span>`)}
      ${lines.length > LINES_MAX && html`<span class="gap">… and ${lines.length - LINES_MAX} more lines</span>`}
    </pre>`;
}
