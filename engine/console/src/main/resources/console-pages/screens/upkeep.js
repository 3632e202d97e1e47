// Each task is a dialog that says first what it will do, with the facts of the moment at which it opened.
import { ask, call, stream } from '../core/api.js';
import { number, size, toArray } from '../core/text.js';
import { download, html, useAnswer, useState } from '../core/view.js';
import { Card, Confirm, Heading, Loaded } from '../parts/basics.js';

const TASKS = [
  { title: 'Snapshot', Dialog: Snapshot, about: 'Download all data as one file that etcdutl can check and restore.' },
  { title: 'Compaction', Dialog: Compaction, about: 'Drop the history before a revision, on all members.' },
  { title: 'Defragmentation', Dialog: Defragmentation, about: 'Give the space that this member no longer uses back to its disk.' },
  { title: 'Move the leader', Dialog: MoveLeader, about: 'Hand the leadership over, before work on this machine.', obstacle: whyNoMove },
  { title: 'Add a member', Dialog: AddMember, about: 'Announce a new member, and get the flags to start it with.' },
];

const successors = members => members.filter(member => !member.leader && !member.learner && member.answers);

function whyNoMove({ members }) {
  const leader = members.find(member => member.leader);
  if (!leader) return 'There is no leader.';
  if (!leader.self) return `Only the leader can do this. Open the console of ${leader.name}, at ${leader.clientUrls[0]}/console.`;
  return successors(members).length ? null : 'No other voting member answers.';
}

export default function Upkeep() {
  const answer = useAnswer(signal => ask('cluster', {}, signal), [], 2000);
  const [open, setOpen] = useState();
  const card = (task, facts) => html`
    <${Card} title=${task.title}>
      <div class="body stack">
        <p class="quiet">${task.obstacle?.(facts) ?? task.about}</p>
        <div><button disabled=${!!task.obstacle?.(facts)} onClick=${() => setOpen({ ...task, facts })}>${task.title}…</button></div>
      </div>
    <//>`;
  return html`
    <${Heading} title="Maintenance" about="Each task says first what it will do." />
    <${Loaded} answer=${answer}>${({ facts }) => html`<div class="grid three">${TASKS.map(task => card(task, facts))}</div>`}<//>
    ${open && html`<${open.Dialog} ...${open.facts} frame=${{ title: open.title, onClose: () => setOpen() }} />`}`;
}

function Snapshot({ frame, id, disk }) {
  const save = async () => {
    const parts = [];
    for await (const { blob } of stream('maintenance/snapshot', {})) parts.push(new Blob([toArray(atob(blob))]));
    // The last message is the SHA-256 of all before it.
    if (parts.at(-1)?.size !== 32) throw new Error('The snapshot was cut off, so nothing was saved. Try again.');
    download(`snapshot-${id}.db`, parts);
    return html`<p>The snapshot is complete. Check it with:</p><pre class="command">etcdutl snapshot status snapshot-${id}.db</pre>`;
  };
  return html`
    <${Confirm} ...${frame} verb="Download" action=${save}>
      <p>This reads all data of this member, ${size(disk.inUse)}, and changes nothing. The file has every value and the hashes of all
        passwords, so keep it safe.</p>
      <p class="quiet">The browser holds it until it is complete. For gigabytes use <code>etcdctl snapshot save</code>.</p>
    <//>`;
}

function Compaction({ frame, revision, compacted }) {
  const lowest = Math.max(1, compacted + 1);
  const [chosen, choose] = useState(Math.min(revision, Math.max(lowest, revision - 1000)));
  const compact = async () => {
    await call('kv/compaction', { revision: chosen });
    return `The history before revision ${number(chosen)} is gone.`;
  };
  return html`
    <${Confirm} ...${frame} verb="Compact" danger action=${compact}>
      <label>Oldest revision to keep; the newest is ${number(revision)}
        <input type="number" required min=${lowest} max=${revision} value=${chosen} onInput=${event => choose(event.target.value)} />
      </label>
      <p>This drops all history before revision ${number(chosen)} on all members. Current values stay. Watches that are further behind
        are cancelled. <strong>It cannot be undone.</strong></p>
    <//>`;
}

function Defragmentation({ frame, disk }) {
  const defragment = async () => {
    await call('maintenance/defragment');
    return `The data took ${size(disk.bytes)} and now takes ${size((await ask('cluster')).facts.disk.bytes)}.`;
  };
  return html`
    <${Confirm} ...${frame} verb="Defragment" action=${defragment}>
      <p>This rewrites the files of this member alone, and wins about ${size(Math.max(0, disk.bytes - disk.inUse))} of ${size(disk.bytes)}.
        Reads go on. Writes may have to wait, depending on the storage plugin.</p>
    <//>`;
}

function MoveLeader({ frame, members }) {
  const move = async ({ successor }) => {
    await call('maintenance/transfer-leadership', { targetID: BigInt(`0x${successor.value}`).toString() });
    return `${successor.selectedOptions[0].text} leads now.`;
  };
  return html`
    <${Confirm} ...${frame} verb="Move" action=${move}>
      <label>New leader
        <select name="successor">${successors(members).map(({ id, name }) => html`<option value=${id}>${name}</option>`)}</select>
      </label>
      <p>This brings that member up to date and has it elected in a new term. Writes wait for that moment, and some may have to be
        sent again.</p>
    <//>`;
}

function AddMember({ frame }) {
  const add = async form => {
    const name = form.member.value;
    const { member, members } = await call('cluster/member/add', { peerURLs: [form.url.value], isLearner: true });
    const cluster = members.flatMap(one => one.peerURLs.map(url => `${one.ID === member.ID ? name : (one.name ?? '')}=${url}`));
    const flags = { name, 'initial-cluster': cluster, 'initial-advertise-peer-urls': member.peerURLs, 'initial-cluster-state': 'existing' };
    const words = Object.entries(flags).map(([flag, value]) => `--${flag}='${String(value).replaceAll("'", "'\\''")}'`);
    return html`<p>It is added. Start it with an empty data directory, its own addresses, and:</p><pre class="command">${words.join(' \\\n')}</pre>`;
  };
  return html`
    <${Confirm} ...${frame} verb="Add" action=${add}>
      <label>Name<input name="member" required /></label>
      <label>Peer URL<input name="url" type="url" placeholder="https://10.0.0.4:2380" required /></label>
      <p>This adds a learner. It gets all data but no vote, so the quorum stays as it is even if it never starts. When it has caught up,
        the cluster's screen has the command that promotes it.</p>
    <//>`;
}
