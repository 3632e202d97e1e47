import { clusterReport } from '../core/api.js';
import { describeForecast, measureHistory, shortfall } from '../core/space.js';
import { escapeText, number, pluralize, size } from '../core/text.js';
import { html, POLL_MILLIS, useQuery } from '../core/hooks.js';
import { Badge, Card, Heading, Meter, QueryResult, Table } from '../components/common.js';
import { LoadCharts } from '../components/charts.js';
import { Automation, Backup, Memory, Witness } from '../components/resources.js';

const MEMBER_COLUMNS = ['Member', 'Status', 'Version', 'URLs', 'Term', 'Lag', 'DB size', 'Clock offset'];

export default function Cluster({ session }) {
  const result = useQuery(clusterReport, [], 2000);
  return html`
    <${QueryResult} result=${withConnectionState(result)}>${({ status, warnings }) => html`
      <${Heading} title="Cluster" description="Cluster ${status.id}, as reported by ${status.members.find(member => member.self)?.name}">
        ${result.error ? html`<${Badge} tone="large">Last known status<//>` : html`<${HealthBadge} warnings=${warnings} />`}
      <//>
      <div class="contents">
        ${warnings.map(warning => html`
          <${warning.summary.startsWith('The NOSPACE alarm') ? NoSpaceWarning : HealthWarning} ...${warning} status=${status} session=${session} />`)}
      </div>
      <${Summary} ...${status} isStale=${!!result.error} />
      ${status.automation && html`<${Automation} ...${status.automation} members=${status.members} />`}
      ${status.witness && html`<${Witness} ...${status.witness} />`}
      <${Card} title="Members">
        <${Table} columns=${MEMBER_COLUMNS} rows=${status.members.map(memberRow)} />
      <//>
      <${LoadCharts} />
      <div class="grid two"><${Memory} ...${status.memory} /><${Backup} backup=${status.backup} /></div>`}
    <//>`;
}

/** Shows the serving member as unreachable while it does not respond. Only an error response has a status. */
function withConnectionState(result) {
  if (!result.data || !result.error || result.error.status) return result;
  const { status } = result.data;
  const members = status.members.map(member => (member.self ? { ...member, reachable: false, progress: null } : member));
  return { ...result, data: { ...result.data, status: { ...status, members } } };
}

function HealthBadge({ warnings }) {
  if (!warnings.length) return html`<${Badge} tone="good large">Healthy<//>`;
  return html`<${Badge} tone="${warnings[0].critical ? 'bad' : 'warn'} large">${pluralize(warnings.length, 'warning')}<//>`;
}

const HealthWarning = ({ critical, summary, remediation, command, lastResort }) => html`
  <div class="note stack ${critical ? 'bad' : 'warn'}">
    <p><strong>${summary}</strong> ${remediation}</p>
    ${command && html`<pre class="command">${command}</pre>`}
    ${lastResort && html`
      <details>
        <summary>${lastResort.condition}</summary>
        <p>${lastResort.explanation}</p>
        <pre class="command">${lastResort.command}</pre>
      </details>`}
  </div>`;

/** The member's own advice knows neither the user's role, nor how much of the store is history. */
function NoSpaceWarning({ status: { disk, compacted }, session, ...warning }) {
  const { data: sizes } = useQuery(async signal => session.root && measureHistory(signal), [session.root, compacted], POLL_MILLIS);
  if (!session.root) return html`<${HealthWarning} ...${warning} remediation="Ask a user with the root role to recover space." command="" />`;
  const cause = shortfall(disk) ? '' : ' It has room, but the alarm stays until it is cleared. If it lacks memory or disk space, correct that first.';
  const remediation = `${sizes ? describeForecast(disk, sizes) : ''}${cause} To recover, select Recover space on the Maintenance screen, or run:`;
  return html`<${HealthWarning} ...${warning} remediation=${remediation} />`;
}

const Stat = ({ title, value, children }) => html`
  <div class="card stat">
    <span class="muted">${title}</span><strong style=${{ '--characters': String(value.length || 1) }}>${value}</strong><small>${children}</small>
  </div>`;

const Summary = ({ members, term, revision, compacted, alarms, disk, isStale }) => html`
  <div class="grid four">
    <${Stat} title="Leader" value=${isStale ? 'unknown' : (members.find(member => member.leader)?.name ?? 'none')}>in term ${number(term)}<//>
    <${Stat} title="Members up" value="${isStale ? '?' : members.filter(member => member.reachable).length} of ${members.length}">
      ${[...new Set(alarms.map(alarm => alarm.type))].join(', ') || 'no alarms'}
    <//>
    <${Stat} title="Revision" value=${number(revision)}>${compacted > 0 ? `compacted up to ${number(compacted)}` : 'never compacted'}<//>
    <${Stat} title="DB size" value=${size(disk.bytes)}>
      ${disk.quota > 0 && html`<${Meter} ratio=${disk.inUse / disk.quota} />quota ${size(disk.quota)} · `}${size(disk.free)} free
    <//>
  </div>`;

function RoleBadge({ name, reachable, leader, learner, progress }) {
  if (!name) return html`<${Badge} tone="warn">not started<//>`;
  if (!reachable) return html`<${Badge} tone="bad">unreachable<//>`;
  const role = leader ? 'leader' : progress?.replica ? 'replica' : learner ? 'learner' : 'follower';
  const priority = progress?.priority > 0 && html`<div><small>priority ${progress.priority}</small></div>`;
  return html`<${Badge} tone=${leader ? 'accent' : ''}>${role}<//>${priority}`;
}

function memberRow(member) {
  const { name, id, clientUrls, peerUrls, self, reachable, version, backend, progress } = member;
  const clock = millis => (millis ? `${number(Math.abs(millis))} ms ${millis > 0 ? 'ahead' : 'behind'}` : 'in sync');
  const urls = (label, list) =>
    list.map(url => html`<div><small class="url-kind">${label}</small> <code>${url}</code></div>`);
  const numbers = progress && [progress.term, number(progress.lag), size(progress.bytes), clock(progress.clockMillis)];
  return [
    html`
      <span class="dot ${reachable ? 'good' : 'bad'}" /><strong>${escapeText(name) || '–'}</strong>
      ${self && html`<small> this member</small>`}
      <div><code class="muted">${id}</code></div>`,
    html`<${RoleBadge} ...${member} />`,
    html`${version || '–'}${backend && html`<div><small>${backend} backend</small></div>`}`,
    [urls('client', clientUrls), urls('peer', peerUrls)],
    ...(numbers ?? ['–', '–', '–', '–']),
  ];
}
