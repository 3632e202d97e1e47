import { query } from '../core/api.js';
import { escapeText, fromText } from '../core/text.js';
import { html, POLL_MILLIS, useDialog, useQuery, useState } from '../core/hooks.js';
import * as accounts from '../components/accounts.js';
import { Badge, Card, ErrorMessage, Heading, QueryResult, RowAction, Table } from '../components/common.js';

const namesOf = list => list.map(({ name }) => name);

export default function Access({ session }) {
  const result = useQuery(signal => query('accounts', {}, signal), [], POLL_MILLIS);
  const [dialog, openDialog] = useDialog(result.reload);
  const description = session.root ? 'Users, roles and their permissions.' : 'Your roles and permissions.';
  return html`
    <${Heading} title="Users & roles" description=${description} />
    ${!session.auth && html`
      <div class="note warn stack">
        <p><strong>Authentication is disabled: all clients have full access.</strong> To enforce roles, create the
          user root, and then run:</p>
        <pre class="command">etcdctl auth enable</pre>
      </div>`}
    <${QueryResult} result=${result}>${({ users, roles }) => html`
      <${Users} users=${users} session=${session} open=${openDialog} />
      <${Roles} roles=${roles} open=${session.root && openDialog} />
      ${users.length > 0 && html`<${PermissionCheck} users=${users} />`}`}
    <//>
    ${dialog}`;
}

/** Only root can change users, apart from a local user's own password. */
function Users({ users, session, open }) {
  const protectRoot = session.auth;
  const isOwn = user => session.auth && !session.external && user.name === session.user;
  const actions = (user, name) => html`
    <div class="actions">
      <${RowAction} label="Roles" of=${name} onClick=${() => open(accounts.EditRoles, { user, protectRoot })} />
      <${RowAction} label="Password" of=${name} onClick=${() => open(accounts.ChangePassword, { user, isOwn: isOwn(user) })} />
      <${RowAction} label="Delete" of="user ${name}" disabled=${protectRoot && user.name === 'root'}
        onClick=${() => open(accounts.DeleteUser, { user })} />
    </div>`;
  const row = user => [
    html`<strong class="wrap account">${escapeText(user.name)}</strong>`,
    html`<div class="row">${user.roles.map(role => html`<${Badge} tone="accent">${escapeText(role)}<//>`)}</div>`,
    session.root ? actions(user, escapeText(user.name)) : isOwn(user) && html`
      <div class="actions">
        <${RowAction} label="Password" of=${escapeText(user.name)} onClick=${() => open(accounts.ChangeOwnPassword)} />
      </div>`,
  ];
  const add = session.root && html`<button onClick=${() => open(accounts.AddUser)}>New user…</button>`;
  return html`<${Card} title="Users" aside=${add}><${Table} wrap rows=${users.map(row)} rowKeys=${namesOf(users)} empty="No users." /><//>`;
}

function Roles({ roles, open }) {
  const row = role => {
    const name = escapeText(role.name);
    // The role root has full access, regardless of its permissions.
    const isEditable = open && role.name !== 'root';
    const grant = permission => html`
      <p class="grant" key="${permission.key} ${permission.rangeEnd}">
        <${accounts.Permission} permission=${permission} />
        ${isEditable && html`
          <button class="link" onClick=${() => open(accounts.RevokePermission, { role, permission })}>
            Revoke…
          </button>`}
      </p>`;
    const actions = html`
      <div class="actions">
        <${RowAction} label="Grant" of=${name} onClick=${() => open(accounts.GrantPermission, { role })} />
        <${RowAction} label="Delete" of="role ${name}" onClick=${() => open(accounts.DeleteRole, { role })} />
      </div>`;
    return [html`<strong class="wrap account">${name}</strong>`, role.permissions.map(grant), isEditable && actions];
  };
  const add = open && html`<button onClick=${() => open(accounts.AddRole)}>New role…</button>`;
  return html`<${Card} title="Roles" aside=${add}><${Table} wrap rows=${roles.map(row)} rowKeys=${namesOf(roles)} empty="No roles." /><//>`;
}

function PermissionCheck({ users }) {
  const [selected, setSelected] = useState();
  const [key, setKey] = useState('');
  const user = (users.find(({ name }) => name === selected) ?? users[0]).name;
  const check = async signal => key && query('key-access', { user, key: btoa(fromText(key)) }, signal);
  const { data, error } = useQuery(check, [user, key], POLL_MILLIS);
  const decision = operation => {
    const roles = data[operation].map(escapeText).join(', ');
    const summary = html`<strong>${escapeText(user)} ${roles ? 'can' : 'cannot'} ${operation}</strong>`;
    return roles
      ? html`<p class="note good">${summary} this key (granted by ${roles}).</p>`
      : html`<p class="note bad">${summary} this key: none of the user's roles permits it.</p>`;
  };
  return html`
    <${Card} title="Check permissions">
      <div class="body stack">
        <div class="row">
          <select aria-label="User" value=${user} onChange=${event => setSelected(event.target.value)}>
            ${users.map(({ name }) => html`<option value=${name}>${escapeText(name)}</option>`)}
          </select>
          <input type="search" class="mono grow" aria-label="Key" placeholder="/app/x" value=${key} onInput=${e => setKey(e.target.value)} />
        </div>
        <${ErrorMessage} error=${error} />
        ${data && html`<div class="grid two" role="status">${['read', 'write'].map(decision)}</div>`}
      </div>
    <//>`;
}
