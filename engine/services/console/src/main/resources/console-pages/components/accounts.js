// The dialogs that change users and roles.
import { endSession, query, rpc } from '../core/api.js';
import { rangeOf } from '../core/prefix.js';
import { escapeBytes, escapeText, fromText, pluralize, prefixEnd } from '../core/text.js';
import { html, useQuery, useState } from '../core/hooks.js';
import { Badge, Checkbox, Confirm, QueryResult, SegmentedControl } from './common.js';

const PERMISSION_TYPES = ['read', 'write', 'read, write'];

// Each scope converts the fields of the form to a key range.
const SCOPES = {
  Prefix: ({ key }) => rangeOf(fromText(key.value)),
  Key: ({ key }) => ({ key: btoa(fromText(key.value)) }),
  Range: ({ key, end }) => {
    const [from, to] = [key.value, end.value].map(fromText);
    if (from >= to) throw new Error('The end of the range must sort after its first key.');
    return { key: btoa(from), range_end: btoa(to) };
  },
  'All keys': () => rangeOf(''),
};

/** Returns nothing, so that the dialog closes. */
const change = async (path, body) => void (await rpc(`auth/${path}`, body));

/** A dialog shows the current users and roles, not those from when the screen was opened. */
const useAccounts = () => useQuery(signal => query('accounts', {}, signal), []);

const Name = ({ of }) => html`<strong>${escapeText(of.name)}</strong>`;

export const Permission = ({ permission: { type, key, rangeEnd } }) => html`
  <${Badge}>${PERMISSION_TYPES[type] ?? 'none'}<//> <code>${describeRange(atob(key), atob(rangeEnd))}</code>`;

function describeRange(from, to) {
  if (!to) return escapeBytes(from);
  if (to === '\0') return from > '\0' ? `keys ≥ ${escapeBytes(from)}` : 'all keys';
  return to === prefixEnd(from) ? `${escapeBytes(from)}…` : `[${escapeBytes(from)}, ${escapeBytes(to)})`;
}

const PasswordFields = ({ label = 'Password' }) => html`
  <label>${label}<input name="newPassword" type="password" autocomplete="new-password" required /></label>
  <label>Repeat the password<input name="repeated" type="password" autocomplete="new-password" required /></label>`;

function passwordOf({ newPassword, repeated }) {
  if (newPassword.value !== repeated.value) throw new Error('The passwords do not match.');
  if (fromText(newPassword.value).length > 72) throw new Error('A password can have at most 72 bytes. Choose a shorter one.');
  return newPassword.value;
}

export function AddUser({ onClose }) {
  const [noPassword, setNoPassword] = useState(false);
  const add = ({ elements }) => change('user/add', {
    name: elements.account.value,
    password: noPassword ? '' : passwordOf(elements),
    options: { no_password: noPassword },
  });
  return html`
    <${Confirm} title="New user" confirmLabel="Create" action=${add} onClose=${onClose}>
      <label>Name<input name="account" autocomplete="off" autocapitalize="none" required /></label>
      ${!noPassword && html`<${PasswordFields} />`}
      <${Checkbox} checked=${noPassword} onChange=${event => setNoPassword(event.target.checked)}>
        No password: authenticate only by client certificate
      <//>
      <p>A new user has no permissions until you grant it a role.</p>
    <//>`;
}

const askForNewPassword = () => endSession(undefined, 'Your password was changed. Log in with the new one.');

export function ChangePassword({ user, isOwn, onClose }) {
  // The member would accept the password, and ignore it.
  if (!user.hasPassword) {
    return html`
      <${Confirm} title="Change password" onClose=${onClose}>
        <p>The user <${Name} of=${user} /> was created without a password, and cannot get one. To give it a password,
          delete the user and create it again.</p>
      <//>`;
  }
  const save = async ({ elements }) => {
    await change('user/changepw', { name: user.name, password: passwordOf(elements) });
    if (isOwn) askForNewPassword();
  };
  return html`
    <${Confirm} title="Change password" confirmLabel="Change" action=${save} onClose=${onClose}>
      <${PasswordFields} />
      <p>The tokens of <${Name} of=${user} /> become invalid, and its clients need the new password.</p>
    <//>`;
}

export function ChangeOwnPassword({ onClose }) {
  const save = async ({ elements }) => {
    await query('own-password', { current: elements.currentPassword.value, password: passwordOf(elements) });
    askForNewPassword();
  };
  return html`
    <${Confirm} title="Change your password" confirmLabel="Change" action=${save} onClose=${onClose}>
      <label>Current password<input name="currentPassword" type="password" autocomplete="current-password" required /></label>
      <${PasswordFields} label="New password" />
      <p>Your tokens become invalid. You and your clients must log in with the new password.</p>
    <//>`;
}

export function EditRoles({ user, protectRoot, onClose }) {
  const accounts = useAccounts();
  // Whether to grant each role whose checkbox was changed.
  const [choices] = useState(() => new Map());
  const rolesIn = ({ users }) => users.find(({ name }) => name === user.name)?.roles ?? [];
  // The role root can be granted even if it was never added. It comes last, because a user who gives it up
  // cannot make further changes.
  const namesIn = ({ roles }) => [...roles.map(role => role.name).filter(name => name !== 'root'), 'root'];
  const save = async () => {
    try {
      const granted = rolesIn(await query('accounts'));
      if (JSON.stringify(granted) !== JSON.stringify(rolesIn(accounts.data))) {
        throw new Error('The roles of this user have changed, so nothing was saved. Check them, and save again.');
      }
      for (const role of namesIn(accounts.data)) {
        if (!choices.has(role) || choices.get(role) === granted.includes(role)) continue;
        await (choices.get(role) ? change('user/grant', { user: user.name, role }) : change('user/revoke', { name: user.name, role }));
      }
    } catch (error) {
      accounts.reload();
      throw error;
    }
  };
  const checkbox = (role, i) => html`
    <${Checkbox} key=${role} name="role${i}" checked=${choices.get(role) ?? rolesIn(accounts.data).includes(role)}
      disabled=${protectRoot && user.name === 'root' && role === 'root'} onChange=${event => choices.set(role, event.target.checked)}>
      ${escapeText(role)}${role === 'root' && ' (full access, including users and members)'}
    <//>`;
  return html`
    <${Confirm} title="Edit roles" confirmLabel="Save" disabled=${!accounts.data} action=${save} onClose=${onClose}>
      <p>Select the roles of <${Name} of=${user} />.</p>
      <${QueryResult} result=${accounts}>${data => namesIn(data).map(checkbox)}<//>
    <//>`;
}

export const DeleteUser = ({ user, onClose }) => html`
  <${Confirm} title="Delete user" confirmLabel="Delete" danger onClose=${onClose}
    action=${() => change('user/delete', { name: user.name })}>
    <p>This deletes the user <${Name} of=${user} />. Its clients lose access. Keys are not affected.</p>
  <//>`;

export const AddRole = ({ onClose }) => html`
  <${Confirm} title="New role" confirmLabel="Create" onClose=${onClose}
    action=${({ elements }) => change('role/add', { name: elements.account.value })}>
    <label>Name<input name="account" autocomplete="off" autocapitalize="none" required /></label>
  <//>`;

export function DeleteRole({ role, onClose }) {
  const accounts = useAccounts();
  const holders = users => pluralize(users.filter(user => user.roles.includes(role.name)).length, 'user');
  return html`
    <${Confirm} title="Delete role" confirmLabel="Delete" danger disabled=${!accounts.data} onClose=${onClose}
      action=${() => change('role/delete', { role: role.name })}>
      <${QueryResult} result=${accounts}>
        ${({ users }) => html`<p>This deletes the role <${Name} of=${role} /> and revokes it from ${holders(users)}.</p>`}
      <//>
    <//>`;
}

export function GrantPermission({ role, onClose }) {
  const [scope, setScope] = useState('Prefix');
  const grant = ({ elements }) =>
    change('role/grant', { name: role.name, perm: { permType: elements.access.value, ...SCOPES[scope](elements) } });
  return html`
    <${Confirm} title="Grant permission" confirmLabel="Grant" action=${grant} onClose=${onClose}>
      <${SegmentedControl} label="Scope" options=${Object.keys(SCOPES)} value=${scope} onChange=${setScope} />
      ${scope !== 'All keys' && html`
        <label>${scope === 'Range' ? 'First key' : scope}<input name="key" class="mono" required /></label>`}
      ${scope === 'Range' && html`<label>End (exclusive)<input name="end" class="mono" required /></label>`}
      <label>Access
        <select name="access">
          <option value="READ">Read</option>
          <option value="WRITE">Write</option>
          <option value="READWRITE">Read and write</option>
        </select>
      </label>
      <p>This grants access to all users with the role <${Name} of=${role} />. It replaces the role's permission
        for exactly the same keys, if there is one.</p>
    <//>`;
}

export function RevokePermission({ role, permission, onClose }) {
  const revoke = () => change('role/revoke', { role: role.name, key: permission.key, range_end: permission.rangeEnd });
  return html`
    <${Confirm} title="Revoke permission" confirmLabel="Revoke" danger action=${revoke} onClose=${onClose}>
      <p>This removes the following permission from the role <${Name} of=${role} />.</p>
      <p><${Permission} permission=${permission} /></p>
    <//>`;
}
