// Each operation has a confirmation dialog, which uses the cluster status from the time it was opened.
import { query, rpc, stream } from '../core/api.js';
import { number, size, toArray } from '../core/text.js';
import { download, html, useQuery, useState } from '../core/hooks.js';
import { Card, Confirm, Heading, QueryResult } from '../components/common.js';

const TASKS = [
  { title: 'Snapshot', Dialog: Snapshot, description: 'Download a backup that etcdutl can verify and restore.' },
  { title: 'Compaction', Dialog: Compaction, description: 'Discard the history before a revision on all members.' },
  { title: 'Defragmentation', Dialog: Defragmentation, description: 'Return the unused space of this member to the file system.' },
  { title: 'Transfer leadership', Dialog: TransferLeadership, description: 'Make another member the leader before you stop this one.', disabledReason: transferDisabledReason },
  { title: 'Add a member', Dialog: AddMember, description: 'Register a new member and get its startup flags.' },
];

const transferees = members => members.filter(member => !member.leader && !member.learner && member.reachable);

function transferDisabledReason({ members }) {
  const leader = members.find(member => member.leader);
  if (!leader) return 'The cluster has no leader.';
  if (!leader.self) return `Only the leader can transfer leadership. Open the console of ${leader.name} at ${leader.clientUrls[0]}/console.`;
  return transferees(members).length ? null : 'No other voting member is reachable.';
}

export default function Maintenance() {
  const result = useQuery(signal => query('cluster', {}, signal), [], 2000);
  const [openTask, setOpenTask] = useState();
  const card = (task, status) => html`
    <${Card} title=${task.title}>
      <div class="body stack">
        <p class="muted">${task.disabledReason?.(status) ?? task.description}</p>
        <div><button disabled=${!!task.disabledReason?.(status)} onClick=${() => setOpenTask({ ...task, status })}>${task.title}…</button></div>
      </div>
    <//>`;
  return html`
    <${Heading} title="Maintenance" description="Each operation describes its effect and requires confirmation." />
    <${QueryResult} result=${result}>${({ status }) => html`<div class="grid three">${TASKS.map(task => card(task, status))}</div>`}<//>
    ${openTask && html`<${openTask.Dialog} ...${openTask.status} dialogProps=${{ title: openTask.title, onClose: () => setOpenTask() }} />`}`;
}

function Snapshot({ dialogProps, id, disk }) {
  const save = async () => {
    const parts = [];
    // Without this header, a member that is cut off would send stale data.
    const chunks = stream('maintenance/snapshot', {}, undefined, { 'Grpc-Metadata-Hasleader': 'true' });
    for await (const { blob } of chunks) parts.push(new Blob([toArray(atob(blob))]));
    // The last message is the SHA-256 hash of the preceding data.
    if (parts.at(-1)?.size !== 32) throw new Error('The snapshot download was incomplete, so nothing was saved. Try again.');
    download(`snapshot-${id}.db`, parts);
    return html`<p>The snapshot is complete. Verify it with:</p><pre class="command">etcdutl snapshot status snapshot-${id}.db</pre>`;
  };
  return html`
    <${Confirm} ...${dialogProps} confirmLabel="Download" action=${save}>
      <p>This downloads all data of this member (${size(disk.inUse)}). The file contains all values and password hashes, so store it
        securely.</p>
      <p class="muted">The browser buffers the whole file. For databases of several gigabytes, use <code>etcdctl snapshot save</code>.</p>
    <//>`;
}

function Compaction({ dialogProps, revision, compacted }) {
  const minRevision = Math.max(1, compacted + 1);
  const [target, setTarget] = useState(Math.min(revision, Math.max(minRevision, revision - 1000)));
  const compact = async () => {
    await rpc('kv/compaction', { revision: target });
    return `The history before revision ${number(target)} was compacted.`;
  };
  return html`
    <${Confirm} ...${dialogProps} confirmLabel="Compact" danger action=${compact}>
      <label>Oldest revision to keep (current revision: ${number(revision)})
        <input type="number" required min=${minRevision} max=${revision} value=${target} onInput=${event => setTarget(event.target.value)} />
      </label>
      <p>This discards all history before revision ${number(target)} on all members. Current values are kept. Watches at earlier
        revisions are canceled. <strong>This cannot be undone.</strong></p>
    <//>`;
}

function Defragmentation({ dialogProps, disk }) {
  const defragment = async () => {
    await rpc('maintenance/defragment');
    return `The database size changed from ${size(disk.bytes)} to ${size((await query('cluster')).status.disk.bytes)}.`;
  };
  return html`
    <${Confirm} ...${dialogProps} confirmLabel="Defragment" action=${defragment}>
      <p>This rewrites the files of this member only, and reclaims about ${size(Math.max(0, disk.bytes - disk.inUse))} of ${size(disk.bytes)}.
        Reads are not affected. Depending on the storage backend, writes may be delayed.</p>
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
    const { member, members } = await rpc('cluster/member/add', { peerURLs: [form.url.value], isLearner: true });
    const cluster = members.flatMap(peer => peer.peerURLs.map(url => `${peer.ID === member.ID ? name : (peer.name ?? '')}=${url}`));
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
