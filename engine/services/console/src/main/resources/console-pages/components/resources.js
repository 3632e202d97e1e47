// The memory, backup, automatic membership and witness status of the member that serves the console.
import { duration, number, size } from '../core/text.js';
import { html } from '../core/hooks.js';
import { Badge, Card, Meter, Table } from './common.js';

// The backup normally lags by less than a second.
const BACKUP_LAG_SECONDS_MAX = 5;

export function Memory({ heap, shares }) {
  const row = ([name, { used, capacity }]) =>
    [name, html`<${Meter} ratio=${used / capacity} />`, `${size(used)} of ${size(capacity)}`];
  const summary = html`<small>heap: ${size(heap.used)} of ${size(heap.capacity)}</small>`;
  const largestFirst = Object.entries(shares).sort(([, a], [, b]) => b.capacity - a.capacity);
  return html`<${Card} title="Memory of this member" aside=${summary}><${Table} rows=${largestFirst.map(row)} /><//>`;
}

export function Backup({ backup }) {
  if (!backup) {
    return html`
      <${Card} title="Continuous backup" aside=${html`<${Badge}>off<//>`}>
        <p class="body muted">
          This member was started without <code>--backup-url</code>. Set it on all members to be able to restore
          the cluster to any recent revision.
        </p>
      <//>`;
  }
  const { lagSeconds, revision, snapshotSeconds, uploading, failures, gaps } = backup;
  const rows = [
    ['Lag', lagSeconds ? duration(lagSeconds) : 'less than 1 s'],
    ['Last revision', revision > 0 ? number(revision) : 'none'],
    ['Last snapshot', snapshotSeconds > 0 ? new Date(snapshotSeconds * 1000).toLocaleString() : 'none'],
    ['This member', uploading ? 'uploads' : failures ? 'does not upload; its log shows the last failure' : 'is on standby'],
    ['Failures since start', number(failures)],
    ['Gaps since start', number(gaps)],
  ];
  const badge = html`<${BackupBadge} ...${backup} />`;
  return html`<${Card} title="Continuous backup" aside=${badge}><${Table} rows=${rows} /><//>`;
}

export function Automation({ activity, desiredSize, members }) {
  const tone = activity === 'stable' ? 'good' : activity.startsWith('waiting_') ? 'warn' : 'accent';
  const badge = html`<${Badge} tone=${tone}>${activity.replaceAll('_', ' ')}<//>`;
  const rows = [
    ['Desired size', desiredSize > 0 ? number(desiredSize) : 'unknown'],
    ['Voting members', number(members.filter(member => !member.learner).length)],
  ];
  return html`<${Card} title="Automatic membership" aside=${badge}><${Table} rows=${rows} /><//>`;
}

const WITNESS_TONES = { protected: 'good', unprotected: 'warn', alone: 'warn', waiting: 'bad', diverged: 'bad' };

export function Witness({ state, description, error }) {
  const badge = html`<${Badge} tone=${WITNESS_TONES[state] ?? ''}>${state}<//>`;
  return html`
    <${Card} title="Witness" aside=${badge}>
      <div class="body stack">
        <p>${description[0].toUpperCase()}${description.slice(1)}.</p>
        ${error && html`<p><strong>Last error:</strong> ${error}</p>`}
      </div>
    <//>`;
}

function BackupBadge({ lagSeconds, snapshotSeconds }) {
  if (!(snapshotSeconds > 0)) return html`<${Badge} tone="warn">no snapshot yet<//>`;
  if (lagSeconds > BACKUP_LAG_SECONDS_MAX) return html`<${Badge} tone="warn">behind<//>`;
  return html`<${Badge} tone="good">up to date<//>`;
}
