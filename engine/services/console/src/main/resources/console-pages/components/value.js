// The value viewer and the diff viewer.
import { diff } from '../core/diff.js';
import { FORMATS, formatsOf, HEX_BYTES_MAX } from '../core/formats.js';
import { size, toArray } from '../core/text.js';
import { download, html, useMemo, useState } from '../core/hooks.js';
import { SegmentedControl } from './common.js';

const HIGHLIGHT_MAX = 100_000;
const LINES_MAX = 4000;
const TOKEN = /("[^"\\]*(?:\\.[^"\\]*)*":?|[\w.+-]+)/;

const tokenClass = token => (token.endsWith(':') ? 'name' : token.startsWith('"') ? 'string' : 'literal');
const highlight = json => json.split(TOKEN).map((part, i) => (i % 2 ? html`<span class=${tokenClass(part)}>${part}</span>` : part));

export function Value({ bytes }) {
  const formats = useMemo(() => (bytes ? formatsOf(bytes) : ['Text']), [bytes]);
  const [preferred, setPreferred] = useState();
  const format = formats.includes(preferred) ? preferred : formats[0];
  const content = useMemo(() => {
    const text = FORMATS[format](bytes);
    return ['JSON', 'Kubernetes'].includes(format) && text.length < HIGHLIGHT_MAX ? highlight(text) : text;
  }, [bytes, format]);
  return html`
    <div class="row">
      <${SegmentedControl} label="Format" options=${formats} value=${format} onChange=${setPreferred} />
      <span class="muted grow">${size(bytes.length)}</span>
      <button onClick=${() => download('value', [toArray(bytes)])}>Download</button>
    </div>
    <pre class="value ${format === 'Hex' ? '' : 'wrap'}" tabindex="0">${content}</pre>
    ${format === 'Hex' && bytes.length > HEX_BYTES_MAX && html`
      <p class="muted">Only the first ${size(HEX_BYTES_MAX)} are shown. Download the value to see all of it.</p>`}`;
}

/** Returns the offset of the hex dump's first line that differs. */
function firstDifference(before, after) {
  let offset = 0;
  while (before[offset] === after[offset]) offset++;
  return offset - (offset % 16);
}

function diffValues(before, after) {
  if (before === after) return [{ kind: 'gap', text: after ? 'No changes.' : 'The value is empty.' }];
  const length = Math.max(before.length, after.length);
  const from = length > HEX_BYTES_MAX ? firstDifference(before, after) : 0;
  const texts = name => [before, after].map(bytes => bytes && FORMATS[name](bytes, from));
  // Use the first format in which the values differ: formatted JSON hides whitespace changes.
  const format = formatsOf(...[before, after].filter(Boolean)).find(name => new Set(texts(name)).size === 2);
  const lines = diff(...texts(format));
  const isCut = format === 'Hex' && length > from + HEX_BYTES_MAX;
  return isCut ? [{ kind: 'gap', text: `Only ${size(HEX_BYTES_MAX)} from the first change onward are compared.` }, ...lines] : lines;
}

export function Diff({ before, after }) {
  const lines = useMemo(() => diffValues(before, after), [before, after]);
  return html`
    <pre class="diff wrap" tabindex="0">
      ${lines.slice(0, LINES_MAX).map(line => html`<span class=${line.kind}>${line.text}</span>`)}
      ${lines.length > LINES_MAX && html`<span class="gap">… and ${lines.length - LINES_MAX} more lines</span>`}
    </pre>`;
}
