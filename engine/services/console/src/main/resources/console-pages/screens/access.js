import { query } from '../core/api.js';
import { escapeBytes, fromText, prefixEnd } from '../core/text.js';
import { html, useQuery, useState } from '../core/hooks.js';
import { Badge, Card, ErrorMessage, Heading, QueryResult, Table } from '../components/common.js';

const PERMISSION_TYPES = ['read', 'write', 'read, write'];

export default function Access({ session }) {
  const result = useQuery(signal => query('accounts', {}, signal), []);
  const userRow = user => [html`<strong>${user.name}</strong>`, user.roles.map(role => html`<${Badge} tone="accent">${role}<//> `)];
  const roleRow = role => [html`<strong>${role.name}</strong>`, role.permissions.map(permissionRow)];
  return html`
    <${Heading} title="Users & roles" description=${session.root ? 'Users, roles and their permissions.' : 'Your roles and permissions.'} />
    ${!session.auth && html`
      <div class="note warn stack">
        <p><strong>Authentication is disabled: all clients have full access.</strong> To enforce roles, run:</p>
        <pre class="command">etcdctl user add root && etcdctl auth enable</pre>
      </div>`}
    <${QueryResult} result=${result}>${({ users, roles }) => html`
      ${users.length > 0 && html`<${PermissionCheck} users=${users} />`}
      <div class="grid two">
        <${Card} title="Users"><${Table} rows=${users.map(userRow)} empty="No users." /><//>
        <${Card} title="Roles"><${Table} rows=${roles.map(roleRow)} empty="No roles." /><//>
      </div>`}
    <//>`;
}

function permissionRow({ type, key, rangeEnd }) {
  return html`<p class="grant"><${Badge}>${PERMISSION_TYPES[type] ?? 'none'}<//> <code>${range(atob(key), atob(rangeEnd))}</code></p>`;
}

function range(from, to) {
  if (!to) return escapeBytes(from);
  if (to === '\0') return from > '\0' ? `keys ≥ ${escapeBytes(from)}` : 'all keys';
  return to === prefixEnd(from) ? `${escapeBytes(from)}…` : `[${escapeBytes(from)}, ${escapeBytes(to)})`;
}

function PermissionCheck({ users }) {
  const [user, setUser] = useState(users[0].name);
  const [key, setKey] = useState('');
  const { data, error } = useQuery(async signal => key && query('key-access', { user, key: btoa(fromText(key)) }, signal), [user, key]);
  const decision = operation => data[operation].length
    ? html`<p class="note good"><strong>${user} can ${operation}</strong> this key (granted by ${data[operation].join(', ')}).</p>`
    : html`<p class="note bad"><strong>${user} cannot ${operation}</strong> this key: none of the user's roles permits it.</p>`;
  return html`
    <${Card} title="Check permissions">
      <div class="body stack">
        <div class="row">
          <select aria-label="User" value=${user} onChange=${event => setUser(event.target.value)}>
            ${users.map(({ name }) => html`<option value=${name}>${name}</option>`)}
          </select>
          <input type="search" class="mono grow" aria-label="Key" placeholder="/app/x" value=${key} onInput=${e => setKey(e.target.value)} />
        </div>
        <${ErrorMessage} error=${error} />
        ${data && html`<div class="grid two" role="status">${['read', 'write'].map(decision)}</div>`}
      </div>
    <//>`;
}
