import { query } from '../core/api.js';
import { number, pluralize, size } from '../core/text.js';
import { html, useQuery } from '../core/hooks.js';
import { Badge, Card, Heading, Meter, QueryResult, Table } from '../components/common.js';
import { LoadCharts } from '../components/charts.js';

export default function Cluster() {
  const result = useQuery(signal => query('cluster', {}, signal), [], 2000);
  return html`
    <${QueryResult} result=${result}>${({ facts, advice }) => html`
      <${Heading} title="Cluster" description="Cluster ${facts.id}, as reported by ${facts.members.find(member => member.self)?.name}">
        ${!result.error && html`<${HealthBadge} advice=${advice} />`}
      <//>
      <div class="contents">${advice.map(warning => html`<${HealthWarning} ...${warning} />`)}</div>
      <${Summary} ...${facts} />
      <${Card} title="Members">
        <${Table} columns=${['Name', 'Role', 'ID', 'Client URLs', 'Term', 'Lag', 'DB size', 'Clock offset']} rows=${facts.members.map(memberRow)} />
      <//>
      <${LoadCharts} />`}
    <//>`;
}

function HealthBadge({ advice }) {
  if (!advice.length) return html`<${Badge} tone="good large">Healthy<//>`;
  return html`<${Badge} tone="${advice[0].grave ? 'bad' : 'warn'} large">${pluralize(advice.length, 'warning')}<//>`;
}

const HealthWarning = ({ grave, what, next, command }) => html`
  <div class="note stack ${grave ? 'bad' : 'warn'}"><p><strong>${what}</strong> ${next}</p><pre class="command">${command}</pre></div>`;

const Stat = ({ title, value, children }) => html`
  <div class="card stat"><span class="muted">${title}</span><strong class="truncate">${value}</strong><small>${children}</small></div>`;

const Summary = ({ members, term, revision, compacted, alarms, disk }) => html`
  <div class="grid four">
    <${Stat} title="Leader" value=${members.find(member => member.leader)?.name ?? 'none'}>in term ${number(term)}<//>
    <${Stat} title="Members up" value="${members.filter(member => member.answers).length} of ${members.length}">
      ${alarms.join(', ') || 'no alarms'}
    <//>
    <${Stat} title="Revision" value=${number(revision)}>${compacted > 0 ? `compacted up to ${number(compacted)}` : 'never compacted'}<//>
    <${Stat} title="DB size" value=${size(disk.bytes)}>
      ${disk.quota > 0 && html`<${Meter} ratio=${disk.bytes / disk.quota} />quota ${size(disk.quota)} · `}${size(disk.free)} free
    <//>
  </div>`;

function memberRow({ name, id, clientUrls, self, leader, learner, answers, progress }) {
  const clock = millis => (millis ? `${number(Math.abs(millis))} ms ${millis > 0 ? 'ahead' : 'behind'}` : 'in sync');
  return [
    html`<span class="dot ${answers ? 'good' : 'bad'}" /><strong>${name || 'not started'}</strong> ${self && html`<small>this member</small>`}`,
    html`<${Badge} tone=${leader ? 'accent' : ''}>${leader ? 'leader' : learner ? 'learner' : 'follower'}<//>`,
    html`<code class="muted">${id}</code>`,
    html`<code>${clientUrls.join(' ')}</code>`,
    ...(progress ? [progress.term, number(progress.lag), size(progress.bytes), clock(progress.clockMillis)] : ['–', '–', '–', '–']),
  ];
}
