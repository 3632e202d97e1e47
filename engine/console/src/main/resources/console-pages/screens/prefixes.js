import { ask } from '../core/api.js';
import { counted, number, show, size } from '../core/text.js';
import { treemap } from '../core/treemap.js';
import { html, link, useAnswer, useState } from '../core/view.js';
import { Card, Choice, Heading, Loaded, Meter, Table } from '../parts/basics.js';

const MEASURES = {
  Bytes: { question: 'large', by: 'bytes', noun: 'key', about: 'Names and current values. A size with ≈ comes from a sample.' },
  Keys: { question: 'large', by: 'count', noun: 'key', about: 'The number of keys, counted exactly.' },
  Busy: { question: 'busy', by: 'count', noun: 'change', everyMillis: 3000, about: 'Where the newest changes went, of up to 10,000.' },
};
const HUES = [280, 190, 245, 65, 340, 150, 25, 310];

export default function Prefixes({ subject: prefix }) {
  const [name, setName] = useState('Bytes');
  const measure = MEASURES[name];
  const answer = useAnswer(signal => ask(measure.question, { key: btoa(prefix) }, signal), [prefix, measure.question], measure.everyMillis);
  const steps = prefix.match(/^\/[^/]*\/?|[^/]*\/|[^/]+/g) ?? [];
  const path = html`
    <a href=${link('prefixes')}>All keys</a> ${steps.map((step, i) => html`
      <a class="mono" href=${link('prefixes', steps.slice(0, i + 1).join(''))}>${show(step)}</a>`)}`;
  return html`
    <${Heading} title="Prefixes" about=${measure.about}>
      <${Choice} label="Measure" options=${Object.keys(MEASURES)} value=${name} onChange=${setName} />
    <//>
    <${Card} title=${path} aside=${html`<a href=${link('watch', prefix)}>Watch this prefix</a>`}>
      <${Loaded} answer=${answer}>${data => html`<${Areas} ...${data} ...${measure} prefix=${prefix} />`}<//>
    <//>`;
}

function Areas({ rows, total, prefix, by, noun }) {
  const areas = rows.map(row => ({
    weight: row[by],
    href: link(row.folder ? 'prefixes' : 'keys', atob(row.key)),
    label: show(atob(row.key).slice(prefix.length) || prefix),
    count: counted(row.count, noun),
    bytes: (row.estimated ? '≈ ' : '') + size(row.bytes),
  })).sort((a, b) => b.weight - a.weight);
  const unseen = rows.reduce((left, row) => left - row.count, total);
  const aspect = innerWidth > 800 ? 2.5 : 1;
  const boxes = treemap(areas.map(area => area.weight), { x: 0, y: 0, width: 100 * aspect, height: 100 });
  const place = ({ x, y, width, height }) => ({ left: `${x / aspect}%`, top: `${y}%`, width: `${width / aspect}%`, height: `${height}%` });
  const tableRow = area =>
    [html`<a class="mono" href=${area.href}>${area.label}</a>`, area.count, area.bytes, html`<${Meter} share=${area.weight / areas[0].weight} />`];
  // The table has the same links, so the keyboard passes the areas by.
  return html`
    ${unseen > 0 && html`<p class="body quiet">Not shown: ${number(unseen)} of ${counted(total, noun)}, in further branches.</p>`}
    <div class="areas" hidden=${!areas.length} aria-hidden="true">
      ${areas.map((area, i) => html`
        <a href=${area.href} title=${area.label} tabindex="-1" style=${{ ...place(boxes[i]), '--hue': `${HUES[i % HUES.length]}` }}>
          <span><strong class="mono cut">${area.label}</strong><span class="cut">${area.bytes} · ${area.count}</span></span>
        </a>`)}
    </div>
    <${Table} rows=${areas.map(tableRow)} empty="There are no ${noun}s to show." />`;
}
