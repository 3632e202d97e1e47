// Each operation has a confirmation dialog, which uses the cluster status from the time it was opened.
import { clusterReport, query, rpc, stream } from '../core/api.js';
import { describeForecast, describeShortfall, describeUsage, measureHistory, reclaimable, shortfall } from '../core/space.js';
import { escapeText, number, size, toArray } from '../core/text.js';
import { download, html, useAction, useQuery, useRef, useState, useUnmountSignal } from '../core/hooks.js';
import { Card, Confirm, ErrorMessage, Heading, QueryResult } from '../components/common.js';

const TASKS = [
  { title: 'Snapshot', Dialog: Snapshot, description: 'Download a backup that etcdutl can verify and restore.' },
  { title: 'Compaction', Dialog: Compaction, description: 'Discard the history before a revision on all members.', disabledReason: compactionDisabledReason },
  { title: 'Defragmentation', Dialog: Defragmentation, description: 'Return the unused space of this member to the file system.' },
  { title: 'Recover space', Dialog: RecoverSpace, description: 'Compact, defragment and clear the NOSPACE alarm.', disabledReason: recoveryDisabledReason },
  { title: 'Transfer leadership', Dialog: TransferLeadership, description: 'Make another member the leader before you stop this one.', disabledReason: transferDisabledReason },
  { title: 'Add a member', Dialog: AddMember, description: 'Register a new member and get its startup flags.' },
];

// The time of these operations grows with the size of the store.
const SLOW = { timeoutMillis: 600_000 };

const currentStatus = async () => (await query('cluster')).status;
const compact = revision => rpc('kv/compaction', { revision, physical: true }, undefined, SLOW);
const defragment = () => rpc('maintenance/defragment', {}, undefined, SLOW);
const lacksSpace = ({ alarms }) => alarms.some(alarm => alarm.type === 'NOSPACE');
const transferees = members => members.filter(member => !member.leader && !member.learner && member.reachable);

function compactionDisabledReason({ revision, compacted }) {
  return compacted >= revision ? `There is no history to discard: it is compacted up to the current revision, ${number(revision)}.` : null;
}

function recoveryDisabledReason(status) {
  return lacksSpace(status) ? null : 'No NOSPACE alarm is active, so there is nothing to recover from.';
}

function transferDisabledReason({ members }) {
  const leader = members.find(member => member.leader);
  if (!leader) return 'The cluster has no leader.';
  if (!leader.self) return `Only the leader can transfer leadership. Open the console of ${leader.name} at ${leader.clientUrls[0]}/console.`;
  return transferees(members).length ? null : 'No other voting member is reachable.';
}

export default function Maintenance() {
  const result = useQuery(clusterReport, [], 2000);
  const [openTask, setOpenTask] = useState();
  const open = useAction(async task => {
    const status = await currentStatus();
    if (task.disabledReason?.(status)) result.reload();
    else setOpenTask({ ...task, status });
  });
  const close = () => {
    setOpenTask();
    result.reload();
  };
  const card = (task, status) => html`
    <${Card} title=${task.title}>
      <div class="body stack">
        <p class="muted">${task.disabledReason?.(status) ?? task.description}</p>
        <div><button disabled=${!!task.disabledReason?.(status)} onClick=${() => open.run(task)}>${task.title}…</button></div>
      </div>
    <//>`;
  return html`
    <${Heading} title="Maintenance" description="Each operation describes its effect and requires confirmation." />
    <${ErrorMessage} error=${!result.error && open.error} />
    <${QueryResult} result=${result}>${({ status }) => html`<div class="grid three">${TASKS.map(task => card(task, status))}</div>`}<//>
    ${openTask && html`<${openTask.Dialog} ...${openTask.status} dialogProps=${{ title: openTask.title, onClose: close }} />`}`;
}

function Snapshot({ dialogProps, id, disk }) {
  const [received, setReceived] = useState(0);
  const controller = useRef();
  const unmounted = useUnmountSignal();
  const save = async () => {
    controller.current = new AbortController();
    const signal = AbortSignal.any([controller.current.signal, unmounted]);
    const parts = [];
    setReceived(0);
    try {
      // Without this header, a member that is cut off would send stale data.
      for await (const { blob } of stream('maintenance/snapshot', {}, signal, { headers: { 'Grpc-Metadata-Hasleader': 'true' } })) {
        const part = new Blob([toArray(atob(blob))]);
        parts.push(part);
        setReceived(bytes => bytes + part.size);
      }
    } catch (error) {
      throw signal.aborted ? new Error('The download was stopped, so nothing was saved.') : error;
    }
    // The last message is the SHA-256 hash of the preceding data.
    if (parts.at(-1)?.size !== 32) throw new Error('The snapshot download was incomplete, so nothing was saved. Try again.');
    download(`snapshot-${id}.db`, parts);
    return html`<p>The snapshot is complete. Verify it with:</p><pre class="command">etcdutl snapshot status snapshot-${id}.db</pre>`;
  };
  return html`
    <${Confirm} ...${dialogProps} confirmLabel="Download" busyLabel="Received ${size(received)}…" action=${save}
      onStop=${() => controller.current.abort()}>
      <p>This downloads all data of this member (${size(disk.inUse)}). The file contains all values and password hashes, so store it
        securely.</p>
      <p class="muted">The browser buffers the whole file. For databases of several gigabytes, use <code>etcdctl snapshot save</code>.</p>
    <//>`;
}

function Compaction({ dialogProps, revision, compacted, disk }) {
  const [target, setTarget] = useState(revision);
  const run = async () => {
    await compact(target);
    const { inUse } = (await currentStatus()).disk;
    return `The history before revision ${number(target)} was compacted. The size in use changed from ${size(disk.inUse)} to ${size(inUse)}.`;
  };
  return html`
    <${Confirm} ...${dialogProps} confirmLabel="Compact" danger action=${run}>
      <label>Oldest revision to keep (current revision: ${number(revision)})
        <input type="number" required min=${Math.max(1, compacted + 1)} max=${revision} value=${target} onInput=${event => setTarget(event.target.value)} />
      </label>
      <p>This discards all history before revision ${number(target)} on all members. Current values are kept. Watches at earlier
        revisions are canceled. <strong>This cannot be undone.</strong></p>
      ${target < revision && html`<p class="muted">Values that were deleted or replaced after that revision keep their space.</p>`}
    <//>`;
}

function Defragmentation({ dialogProps, disk }) {
  const run = async () => {
    await defragment();
    return `The database size changed from ${size(disk.bytes)} to ${size((await currentStatus()).disk.bytes)}.`;
  };
  return html`
    <${Confirm} ...${dialogProps} confirmLabel="Defragment" action=${run}>
      <p>This rewrites the files of this member only, and reclaims about ${size(Math.max(0, disk.bytes - disk.inUse))} of ${size(disk.bytes)}.
        Reads are not affected. Depending on the storage backend, writes may be delayed.</p>
    <//>`;
}

function RecoverSpace({ dialogProps, disk, alarms, members }) {
  const history = useQuery(measureHistory, []);
  // Each member has its own quota, which the others do not know.
  const others = members.filter(({ id, self }) => !self && alarms.some(alarm => alarm.type === 'NOSPACE' && alarm.member === id));
  const requireRoom = (missing, cause) => {
    if (missing) throw new Error(`The alarm stays. ${cause} ${describeShortfall(missing)} Then try again.`);
  };
  const recover = async () => {
    const before = await currentStatus();
    if (before.compacted < before.revision) {
      const freed = reclaimable(before.disk, await measureHistory());
      requireRoom(shortfall(before.disk, freed), 'The history is too small to make room, so it was not discarded.');
      await compact(before.revision);
    }
    await defragment();
    const after = await currentStatus();
    const usage = describeUsage(after.disk);
    requireRoom(shortfall(after.disk), `${usage}.`);
    const active = await rpc('maintenance/alarm', { action: 'GET', alarm: 'NOSPACE' });
    for (const alarm of active.alarms ?? []) await rpc('maintenance/alarm', { ...alarm, action: 'DEACTIVATE' });
    if (lacksSpace(await currentStatus())) {
      throw new Error(`${usage}, but the alarm is still active. A member lacks disk space or memory; see the Cluster screen.`);
    }
    return `The alarm is cleared. ${usage}. The alarm returns if a write would exceed the quota.`;
  };
  return html`
    <${Confirm} ...${dialogProps} confirmLabel="Recover" danger action=${recover}>
      <${QueryResult} result=${history}>
        ${sizes => html`<p>${describeForecast(disk, sizes)} <a href="#prefixes">Prefixes</a> shows the largest keys.</p>`}
      <//>
      ${others.length > 0 && html`
        <p class="note warn">The alarm was raised by ${others.map(({ name }) => escapeText(name)).join(', ')}. If the quotas
          of the members differ, recover in the console of the member with the smallest.</p>`}
      <p>This discards all history on all members, defragments this member and clears the NOSPACE alarm. It needs only a quorum.
        Current values are kept. Watches at earlier revisions are canceled. <strong>This cannot be undone.</strong></p>
    <//>`;
}

function TransferLeadership({ dialogProps, members }) {
  const transfer = async ({ transferee }) => {
    await rpc('maintenance/transfer-leadership', { targetID: BigInt(`0x${transferee.value}`).toString() });
    return `${transferee.selectedOptions[0].text} is now the leader.`;
  };
  return html`
    <${Confirm} ...${dialogProps} confirmLabel="Transfer" action=${transfer}>
      <label>New leader
        <select name="transferee">${transferees(members).map(({ id, name }) => html`<option value=${id}>${name}</option>`)}</select>
      </label>
      <p>The selected member catches up and is elected in a new term. Writes are delayed briefly, and clients may have to retry
        some of them.</p>
    <//>`;
}

function AddMember({ dialogProps }) {
  const add = async form => {
    const name = form.member.value;
    const url = form.url.value;
    if (name !== name.trim()) throw new Error('A name cannot start or end with a space.');
    if (/^https?:\/\/[^/]*[/?#]/i.test(url)) throw new Error('A peer URL must end after its port, without a slash or a path.');
    if (/^https?:/i.test(url) && !/:\d+$/.test(url)) throw new Error('A peer URL needs a port, such as :2380.');
    if (/[,=]/.test(name)) throw new Error('A name cannot contain a comma or an equals sign.');
    if ((await currentStatus()).members.some(member => member.name === name)) {
      throw new Error(`A member named ${escapeText(name)} already exists, so nothing was added. Choose another name.`);
    }
    const { member, members } = await rpc('cluster/member/add', { peerURLs: [url], isLearner: true });
    const cluster = members.flatMap(peer => peer.peerURLs.map(peerUrl => `${peer.ID === member.ID ? name : (peer.name ?? '')}=${peerUrl}`));
    const flags = { name, 'initial-cluster': cluster, 'initial-advertise-peer-urls': member.peerURLs, 'initial-cluster-state': 'existing' };
    const args = Object.entries(flags).map(([flag, value]) => `--${flag}='${String(value).replaceAll("'", "'\\''")}'`);
    return html`<p>The member was added. Start it with an empty data directory, its listen URLs and these flags:</p><pre class="command">${args.join(' \\\n')}</pre>`;
  };
  return html`
    <${Confirm} ...${dialogProps} confirmLabel="Add" action=${add}>
      <label>Name<input name="member" required /></label>
      <label>Peer URL<input name="url" type="url" placeholder="https://10.0.0.4:2380" required /></label>
      <p>This adds a learner. It replicates all data but does not vote, so it does not affect the quorum. When it has caught up,
        the Cluster screen shows the command to promote it.</p>
    <//>`;
}
