import { ask } from '../core/api.js';
import { counted, number, size } from '../core/text.js';
import { html, useAnswer } from '../core/view.js';
import { Badge, Card, Heading, Loaded, Meter, Table } from '../parts/basics.js';
import { Load } from '../parts/load.js';

export default function Cluster() {
  const answer = useAnswer(signal => ask('cluster', {}, signal), [], 2000);
  return html`
    <${Loaded} answer=${answer}>${({ facts, advice }) => html`
      <${Heading} title="Cluster" about="${facts.id}, as ${facts.members.find(member => member.self)?.name} sees it">
        ${!answer.error && html`<${Verdict} advice=${advice} />`}
      <//>
      <div class="contents">${advice.map(one => html`<${Advice} ...${one} />`)}</div>
      <${Figures} ...${facts} />
      <${Card} title="Members">
        <${Table} columns=${['Name', 'Role', 'Id', 'Clients', 'Term', 'Lag', 'Data', 'Clock']} rows=${facts.members.map(memberRow)} />
      <//>
      <${Load} />`}
    <//>`;
}

function Verdict({ advice }) {
  if (!advice.length) return html`<${Badge} tone="good large">All is well<//>`;
  return html`<${Badge} tone="${advice[0].grave ? 'bad' : 'warn'} large">${counted(advice.length, 'thing')} to look at<//>`;
}

const Advice = ({ grave, what, next, command }) => html`
  <div class="note stack ${grave ? 'bad' : 'warn'}"><p><strong>${what}</strong> ${next}</p><pre class="command">${command}</pre></div>`;

const Figure = ({ title, value, children }) => html`
  <div class="card figure"><span class="quiet">${title}</span><strong class="cut">${value}</strong><small>${children}</small></div>`;

const Figures = ({ members, term, revision, compacted, alarms, disk }) => html`
  <div class="grid four">
    <${Figure} title="Leader" value=${members.find(member => member.leader)?.name ?? 'none'}>in term ${number(term)}<//>
    <${Figure} title="Members up" value="${members.filter(member => member.answers).length} of ${members.length}">
      ${alarms.join(', ') || 'no alarms'}
    <//>
    <${Figure} title="Revision" value=${number(revision)}>${compacted > 0 ? `compacted up to ${number(compacted)}` : 'never compacted'}<//>
    <${Figure} title="Data" value=${size(disk.bytes)}>
      ${disk.quota > 0 && html`<${Meter} share=${disk.bytes / disk.quota} />quota ${size(disk.quota)} · `}${size(disk.free)} free
    <//>
  </div>`;

function memberRow({ name, id, clientUrls, self, leader, learner, answers, progress }) {
  const clock = millis => (millis ? `${number(Math.abs(millis))} ms ${millis > 0 ? 'ahead' : 'behind'}` : 'in step');
  return [
    html`<span class="dot ${answers ? 'good' : 'bad'}" /><strong>${name || 'not started'}</strong> ${self && html`<small>this one</small>`}`,
    html`<${Badge} tone=${leader ? 'accent' : ''}>${leader ? 'leader' : learner ? 'learner' : 'follower'}<//>`,
    html`<code class="quiet">${id}</code>`,
    html`<code>${clientUrls.join(' ')}</code>`,
    ...(progress ? [progress.term, number(progress.lag), size(progress.bytes), clock(progress.clockMillis)] : ['–', '–', '–', '–']),
  ];
}
