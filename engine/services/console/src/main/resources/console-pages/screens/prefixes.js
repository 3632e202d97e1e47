import { query } from '../core/api.js';
import { escapeBytes, number, pluralize, size } from '../core/text.js';
import { treemap } from '../core/treemap.js';
import { html, link, useQuery, useState } from '../core/hooks.js';
import { Card, Heading, Meter, QueryResult, SegmentedControl, Table } from '../components/common.js';

const METRICS = {
  Bytes: { endpoint: 'large-prefixes', by: 'bytes', noun: 'key', description: 'Size of keys and current values. Sizes marked ≈ are estimated from a sample.' },
  Keys: { endpoint: 'large-prefixes', by: 'count', noun: 'key', description: 'Exact number of keys.' },
  Writes: { endpoint: 'busy-prefixes', by: 'count', noun: 'change', pollMillis: 3000, description: 'Distribution of the last 10,000 changes.' },
};
const HUES = [280, 190, 245, 65, 340, 150, 25, 310];

export default function Prefixes({ keyOrPrefix: prefix }) {
  const [name, setName] = useState('Bytes');
  const metric = METRICS[name];
  const result = useQuery(signal => query(metric.endpoint, { key: btoa(prefix) }, signal), [prefix, metric.endpoint], metric.pollMillis);
  const segments = prefix.match(/^\/[^/]*\/?|[^/]*\/|[^/]+/g) ?? [];
  const path = html`
    <a href=${link('prefixes')}>All keys</a> ${segments.map((segment, i) => html`
      <a class="mono" href=${link('prefixes', segments.slice(0, i + 1).join(''))}>${escapeBytes(segment)}</a>`)}`;
  return html`
    <${Heading} title="Prefixes" description=${metric.description}>
      <${SegmentedControl} label="Metric" options=${Object.keys(METRICS)} value=${name} onChange=${setName} />
    <//>
    <${Card} title=${path} aside=${html`<a href=${link('watch', prefix)}>Watch this prefix</a>`}>
      <${QueryResult} result=${result}>${data => html`<${Treemap} ...${data} ...${metric} prefix=${prefix} />`}<//>
    <//>`;
}

function Treemap({ rows, total, prefix, by, noun }) {
  const tiles = rows.map(row => ({
    weight: row[by],
    href: link(row.directory ? 'prefixes' : 'keys', atob(row.key)),
    label: escapeBytes(atob(row.key).slice(prefix.length) || prefix),
    count: pluralize(row.count, noun),
    bytes: (row.estimated ? '≈ ' : '') + size(row.bytes),
  })).sort((a, b) => b.weight - a.weight);
  const omitted = rows.reduce((remaining, row) => remaining - row.count, total);
  const aspect = innerWidth > 800 ? 2.5 : 1;
  const boxes = treemap(tiles.map(tile => tile.weight), { x: 0, y: 0, width: 100 * aspect, height: 100 });
  const position = ({ x, y, width, height }) => ({ left: `${x / aspect}%`, top: `${y}%`, width: `${width / aspect}%`, height: `${height}%` });
  const tableRow = tile =>
    [html`<a class="mono" href=${tile.href}>${tile.label}</a>`, tile.count, tile.bytes, html`<${Meter} ratio=${tile.weight / tiles[0].weight} />`];
  // The table contains the same links, so the tiles are excluded from keyboard navigation.
  return html`
    ${omitted > 0 && html`<p class="body muted">Not shown: ${number(omitted)} of ${pluralize(total, noun)}, under other prefixes.</p>`}
    <div class="treemap" hidden=${!tiles.length} aria-hidden="true">
      ${tiles.map((tile, i) => html`
        <a href=${tile.href} title=${tile.label} tabindex="-1" style=${{ ...position(boxes[i]), '--hue': `${HUES[i % HUES.length]}` }}>
          <span><strong class="mono truncate">${tile.label}</strong><span class="truncate">${tile.bytes} · ${tile.count}</span></span>
        </a>`)}
    </div>
    <${Table} rows=${tiles.map(tableRow)} empty="No ${noun}s to show." />`;
}
