import { ask } from '../core/api.js';
import { fromText, prefixEnd, show } from '../core/text.js';
import { html, useAnswer, useState } from '../core/view.js';
import { Badge, Card, Failure, Heading, Loaded, Table } from '../parts/basics.js';

const RIGHTS = ['read', 'write', 'read, write'];

export default function Access({ session }) {
  const answer = useAnswer(signal => ask('accounts', {}, signal), []);
  const userRow = user => [html`<strong>${user.name}</strong>`, user.roles.map(role => html`<${Badge} tone="accent">${role}<//> `)];
  const roleRow = role => [html`<strong>${role.name}</strong>`, role.permissions.map(grant)];
  return html`
    <${Heading} title="Users & roles" about=${session.root ? 'Who may do what, and by which role.' : 'What you may do, and by which role.'} />
    ${!session.auth && html`
      <div class="note warn stack">
        <p><strong>Auth is off: every client may do everything.</strong> Roles count once it is on.</p>
        <pre class="command">etcdctl user add root && etcdctl auth enable</pre>
      </div>`}
    <${Loaded} answer=${answer}>${({ users, roles }) => html`
      ${users.length > 0 && html`<${May} users=${users} />`}
      <div class="grid two">
        <${Card} title="Users"><${Table} rows=${users.map(userRow)} empty="There are no users." /><//>
        <${Card} title="Roles"><${Table} rows=${roles.map(roleRow)} empty="There are no roles." /><//>
      </div>`}
    <//>`;
}

function grant({ type, key, rangeEnd }) {
  return html`<p class="grant"><${Badge}>${RIGHTS[type] ?? 'nothing'}<//> <code>${range(atob(key), atob(rangeEnd))}</code></p>`;
}

function range(from, to) {
  if (!to) return show(from);
  if (to === '\0') return from > '\0' ? `from ${show(from)} on` : 'all keys';
  return to === prefixEnd(from) ? `${show(from)}…` : `from ${show(from)} to before ${show(to)}`;
}

function May({ users }) {
  const [user, setUser] = useState(users[0].name);
  const [key, setKey] = useState('');
  const { data, error } = useAnswer(async signal => key && ask('may', { user, key: btoa(fromText(key)) }, signal), [user, key]);
  const verdict = right => data[right].length
    ? html`<p class="note good"><strong>${user} may ${right}</strong> it, by the role ${data[right].join(' and the role ')}.</p>`
    : html`<p class="note bad"><strong>${user} may not ${right}</strong> it: no role of this user allows that.</p>`;
  return html`
    <${Card} title="May this user read or write this key?">
      <div class="body stack">
        <div class="row">
          <select aria-label="User" value=${user} onChange=${event => setUser(event.target.value)}>
            ${users.map(({ name }) => html`<option value=${name}>${name}</option>`)}
          </select>
          <input type="search" class="mono grow" aria-label="Key" placeholder="/app/x" value=${key} onInput=${e => setKey(e.target.value)} />
        </div>
        <${Failure} error=${error} />
        ${data && html`<div class="grid two" role="status">${['read', 'write'].map(verdict)}</div>`}
      </div>
    <//>`;
}
