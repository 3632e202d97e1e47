// The load of this member as charts. Each point is made of two readings of its metrics.
import { ask } from '../core/api.js';
import { rounded, timeOfDay } from '../core/text.js';
import { html, useAnswer, useEffect, useRef, useState } from '../core/view.js';
import { Card } from './basics.js';

const KEPT_SECONDS = 300;
const GAP_SECONDS = 30;
const REQUESTS = 'etcd_server_request_duration_seconds';
const READS = /"(Range|ReadonlyTxn)"/;
const WRITES = /"(Put|Txn|DeleteRange)"/;

/** The sum of the series of a metric whose labels match. */
const total = (reading, name, labels = /^/) =>
  reading.series.filter(one => one.name === name && labels.test(one.labels)).reduce((sum, one) => sum + one.value, 0);
const growth = (now, before, ...which) => Math.max(0, total(now, ...which) - total(before, ...which));
const level = name => now => total(now, name);
const rate = (name, labels) => (now, before) => growth(now, before, name, labels) / (now.time - before.time);
const meanMillis = (name, labels) => (now, before) => {
  const count = growth(now, before, `${name}_count`, labels);
  return count ? (1000 * growth(now, before, `${name}_sum`, labels)) / count : null;
};

const perSecond = value => `${rounded(value)}/s`;
const millis = value => `${rounded(value)} ms`;
const CHARTS = [
  { title: 'Puts', color: '#7773f0', format: perSecond, measure: rate('etcd_mvcc_put_total') },
  { title: 'Reads', color: '#14a8a0', format: perSecond, measure: rate(`${REQUESTS}_count`, READS) },
  { title: 'Watchers', color: '#3b94ee', format: rounded, measure: level('etcd_debugging_mvcc_watcher_total') },
  { title: 'Write latency, mean', color: '#7773f0', format: millis, measure: meanMillis(REQUESTS, WRITES) },
  { title: 'Read latency, mean', color: '#14a8a0', format: millis, measure: meanMillis(REQUESTS, READS) },
  { title: 'Fsync, mean', color: '#dd8a1c', format: millis, measure: meanMillis('etcd_disk_wal_fsync_duration_seconds') },
];

// They outlive the screen, so a look at another one does not empty the charts.
let points = [];
let last = null;

async function measure(signal) {
  const lines = (await ask('load', {}, signal)).matchAll(/^(\w+)(\S*) (\S+)$/gm);
  const now = { time: Date.now() / 1000, series: Array.from(lines, ([, name, labels, value]) => ({ name, labels, value: +value })) };
  if (last && now.time > last.time) {
    const values = CHARTS.map(chart => (now.time - last.time < GAP_SECONDS ? chart.measure(now, last) : null));
    points = [...points.filter(point => point.time > now.time - KEPT_SECONDS), { time: now.time, values }];
  }
  last = now;
  return points;
}

export function Load() {
  const { data = points } = useAnswer(measure, [], 1000);
  const times = data.map(point => point.time);
  return html`
    <div class="grid three">
      ${CHARTS.map((chart, i) => html`<${Chart} ...${chart} times=${times} values=${data.map(point => point.values[i])} />`)}
    </div>`;
}

function Chart({ title, color, format, times, values }) {
  const box = useRef();
  const plot = useRef();
  const [pointed, setPointed] = useState(null);
  useEffect(() => {
    plot.current = new uPlot(options(color, setPointed), [times, values], box.current);
    const sizes = new ResizeObserver(([{ contentRect }]) => contentRect.width && plot.current.setSize(contentRect));
    sizes.observe(box.current);
    return () => {
      sizes.disconnect();
      plot.current.destroy();
    };
  }, []);
  useEffect(() => plot.current.setData([times, values]), [times.at(-1)]);
  const value = values.at(pointed ?? -1);
  return html`
    <${Card} title=${title} aside=${html`<strong class="reading">${value == null ? '–' : format(value)}</strong>`}>
      <div class="chart" ref=${box} role="img" aria-label="${title} over time" data-points=${times.length} />
    <//>`;
}

function options(color, onPoint) {
  const axis = { stroke: '#7f8598', font: '10px system-ui', ticks: { show: false }, grid: { stroke: '#7f859822', width: 1 } };
  return {
    width: 300,
    height: 120,
    padding: [10, 22, 6, 0],
    legend: { show: false },
    cursor: { y: false, drag: { x: false }, sync: { key: 'load' } },
    hooks: { setCursor: [plot => onPoint(plot.cursor.idx)] },
    scales: {
      x: { range: ({ data: [times] }) => (times.length ? [Math.min(times[0], times.at(-1) - 20), times.at(-1)] : [null, null]) },
      y: { range: (plot, min, max) => [0, max * 1.15 || 1] },
    },
    axes: [
      { ...axis, size: 24, space: 80, grid: { show: false }, values: (plot, ticks) => ticks.map(t => timeOfDay(new Date(t * 1000))) },
      { ...axis, size: 46, space: 24 },
    ],
    series: [{}, { stroke: color, fill: `${color}24`, width: 1.75, points: { size: 3, fill: color } }],
  };
}
