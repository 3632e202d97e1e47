import { query } from '../core/api.js';
import { escapeBytes, number, pluralize, size } from '../core/text.js';
import { treemap } from '../core/treemap.js';
import { html, link, useQuery, useState } from '../core/hooks.js';
import { Card, Heading, Meter, QueryResult, SegmentedControl, Table } from '../components/common.js';

const METRICS = {
  Bytes: { endpoint: 'large-prefixes', by: 'bytes', noun: 'key', description: 'Exact size of keys and current values, without history.' },
  Keys: { endpoint: 'large-prefixes', by: 'count', noun: 'key', description: 'Exact number of keys.' },
  Writes: {
    endpoint: 'busy-prefixes',
    by: 'count',
    noun: 'change',
    description: 'Distribution of the last 10,000 changes in the store, or of all since the last compaction if there are fewer.',
  },
};
const ROWS_MAX = 100;
const HUES = [280, 190, 245, 65, 340, 150, 25, 310];

export default function Prefixes({ keyOrPrefix: prefix }) {
  const [name, setName] = useState('Bytes');
  const metric = METRICS[name];
  const [progress, setProgress] = useState(null);
  const [run, setRun] = useState();
  const result = useQuery(signal => scan(metric, prefix, setProgress, signal), [prefix, metric, run]);
  const segments = prefix.match(/^\/[^/]*\/?|[^/]*\/|[^/]+/g) ?? [];
  const path = html`
    <a href=${link('prefixes')}>All keys</a> ${segments.map((segment, i) => html`
      <a class="mono" href=${link('prefixes', segments.slice(0, i + 1).join(''))}>${escapeBytes(segment)}</a>`)}`;
  return html`
    <${Heading} title="Prefixes" description=${metric.description}>
      <${SegmentedControl} label="Metric" options=${Object.keys(METRICS)} value=${name} onChange=${setName} />
      <button onClick=${() => setRun({})}>Refresh</button>
    <//>
    <${Card} title=${path} aside=${html`<a href=${link('watch', prefix)}>Watch this prefix</a>`}>
      ${progress && !result.data && !result.error
        ? html`<div class="body" role="status">Scanned ${pluralize(progress.scanned, metric.noun)}…<${Meter} ratio=${progress.ratio} /></div>`
        : html`<${QueryResult} result=${result}>${data => html`<${Treemap} ...${data} ...${metric} prefix=${prefix} />`}<//>`}
    <//>`;
}

/** Adds up all pages of a scan. Returns {rows, total}, with the largest children first. */
async function scan({ endpoint, by }, prefix, onProgress, signal) {
  const children = new Map();
  let total = 0;
  onProgress(null);
  for (let from, scanned = 0; from !== null; ) {
    const page = await query(endpoint, { key: btoa(prefix), by, from, scanned }, signal);
    for (const row of page.rows) {
      const { count = 0, bytes = 0 } = children.get(row.key) ?? {};
      children.set(row.key, { ...row, count: count + row.count, bytes: bytes + row.bytes });
    }
    total += page.total;
    scanned += page.scanned;
    from = page.next;
    onProgress({ scanned, ratio: scanned / (scanned + page.remaining) });
  }
  return { rows: [...children.values()].sort((a, b) => b[by] - a[by]).slice(0, ROWS_MAX), total };
}

function Treemap({ rows, total, prefix, by, noun }) {
  const tiles = rows.map(row => ({
    weight: row[by],
    href: link(row.directory ? 'prefixes' : 'keys', atob(row.key)),
    label: escapeBytes(atob(row.key).slice(prefix.length) || prefix),
    count: pluralize(row.count, noun),
    bytes: size(row.bytes),
  }));
  const omitted = rows.reduce((remaining, row) => remaining - row.count, total);
  const aspect = innerWidth > 800 ? 2.5 : 1;
  const boxes = treemap(tiles.map(tile => tile.weight), { x: 0, y: 0, width: 100 * aspect, height: 100 });
  const position = ({ x, y, width, height }) => ({ left: `${x / aspect}%`, top: `${y}%`, width: `${width / aspect}%`, height: `${height}%` });
  const tableRow = tile =>
    [html`<a class="mono" href=${tile.href}>${tile.label}</a>`, tile.count, tile.bytes, html`<${Meter} ratio=${tile.weight / tiles[0].weight} />`];
  // The table contains the same links, so the tiles are excluded from keyboard navigation.
  return html`
    ${omitted > 0 && html`<p class="body muted">Not shown: ${number(omitted)} of ${pluralize(total, noun)}, under smaller prefixes.</p>`}
    <div class="treemap" hidden=${!tiles.length} aria-hidden="true">
      ${tiles.map((tile, i) => html`
        <a href=${tile.href} title=${tile.label} tabindex="-1" style=${{ ...position(boxes[i]), '--hue': `${HUES[i % HUES.length]}` }}>
          <span><strong class="mono truncate">${tile.label}</strong><span class="truncate">${tile.bytes} · ${tile.count}</span></span>
        </a>`)}
    </div>
    <${Table} rows=${tiles.map(tableRow)} empty="No ${noun}s to show." />`;
}
