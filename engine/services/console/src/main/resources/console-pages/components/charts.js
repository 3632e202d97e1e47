// Charts of this member's load. Each point is computed from two consecutive metric samples.
import { query } from '../core/api.js';
import { rounded, timeOfDay } from '../core/text.js';
import { html, useEffect, useQuery, useRef, useState } from '../core/hooks.js';
import { Card } from './common.js';

const RETENTION_SECONDS = 300;
const GAP_SECONDS = 30;
const REQUESTS = 'etcd_server_request_duration_seconds';
const READS = /"(Range|ReadonlyTxn)"/;
const WRITES = /"(Put|Txn|DeleteRange)"/;

/** Sums the series of a metric whose labels match. */
const total = (sample, name, labels = /^/) =>
  sample.series.filter(s => s.name === name && labels.test(s.labels)).reduce((sum, s) => sum + s.value, 0);
const increase = (now, before, ...selector) => Math.max(0, total(now, ...selector) - total(before, ...selector));
const gauge = name => now => total(now, name);
const rate = (name, labels) => (now, before) => increase(now, before, name, labels) / (now.time - before.time);
const meanMillis = (name, labels) => (now, before) => {
  const count = increase(now, before, `${name}_count`, labels);
  return count ? (1000 * increase(now, before, `${name}_sum`, labels)) / count : null;
};

const perSecond = value => `${rounded(value)}/s`;
const millis = value => `${rounded(value)} ms`;
const CHARTS = [
  { title: 'Puts', color: '#7773f0', format: perSecond, measure: rate('etcd_mvcc_put_total') },
  { title: 'Reads', color: '#14a8a0', format: perSecond, measure: rate(`${REQUESTS}_count`, READS) },
  { title: 'Watchers', color: '#3b94ee', format: rounded, measure: gauge('etcd_debugging_mvcc_watcher_total') },
  { title: 'Mean write latency', color: '#7773f0', format: millis, measure: meanMillis(REQUESTS, WRITES) },
  { title: 'Mean read latency', color: '#14a8a0', format: millis, measure: meanMillis(REQUESTS, READS) },
  { title: 'Mean fsync latency', color: '#dd8a1c', format: millis, measure: meanMillis('etcd_disk_wal_fsync_duration_seconds') },
];

// Module-level state, so that the charts keep their data while another screen is open.
let points = [];
let lastSample = null;

async function measure(signal) {
  const lines = (await query('chart-metrics', {}, signal)).matchAll(/^(\w+)(\S*) (\S+)$/gm);
  const now = { time: Date.now() / 1000, series: Array.from(lines, ([, name, labels, value]) => ({ name, labels, value: +value })) };
  if (lastSample && now.time > lastSample.time) {
    const values = CHARTS.map(chart => (now.time - lastSample.time < GAP_SECONDS ? chart.measure(now, lastSample) : null));
    points = [...points.filter(point => point.time > now.time - RETENTION_SECONDS), { time: now.time, values }];
  }
  lastSample = now;
  return points;
}

export function LoadCharts() {
  const { data = points } = useQuery(measure, [], 1000);
  const times = data.map(point => point.time);
  return html`
    <div class="grid three">
      ${CHARTS.map((chart, i) => html`<${Chart} ...${chart} times=${times} values=${data.map(point => point.values[i])} />`)}
    </div>`;
}

function Chart({ title, color, format, times, values }) {
  const box = useRef();
  const plot = useRef();
  const [hoveredIndex, setHoveredIndex] = useState(null);
  useEffect(() => {
    plot.current = new uPlot(options(color, setHoveredIndex), [times, values], box.current);
    const resizeObserver = new ResizeObserver(([{ contentRect }]) => contentRect.width && plot.current.setSize(contentRect));
    resizeObserver.observe(box.current);
    return () => {
      resizeObserver.disconnect();
      plot.current.destroy();
    };
  }, []);
  useEffect(() => plot.current.setData([times, values]), [times.at(-1)]);
  const value = values.at(hoveredIndex ?? -1);
  return html`
    <${Card} title=${title} aside=${html`<strong class="chart-value">${value == null ? '–' : format(value)}</strong>`}>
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
