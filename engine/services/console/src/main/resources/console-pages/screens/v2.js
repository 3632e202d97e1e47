import { ABSENT } from '../core/store.js';
import { duration, escapeBytes, escapeText, excerpt, fromText, number, toText } from '../core/text.js';
import { compareAndSwap, deleteDirectory, hasCredentials, read, segmentsOf, setCredentials } from '../core/v2.js';
import { html, link, navigate, useDialog, useQuery, useState } from '../core/hooks.js';
import {
  Card, Confirm, Empty, ErrorMessage, Heading, QueryResult, Table, TypeToConfirm,
} from '../components/common.js';
import { ValueCard } from '../components/editor.js';

const PAGE_ROWS = 100;
const EXCERPT_BYTES = 200;

const pathOf = segments => `/${segments.join('/')}`;
const openParent = path => navigate('v2', pathOf(segmentsOf(path).slice(0, -1)));

export default function V2Keys({ session, keyOrPrefix }) {
  const path = pathOf(segmentsOf(keyOrPrefix));
  return html`
    <${Heading} title="v2 keys" description="The keyspace of the v2 API, which is separate from the v3 keys." />
    <div class="contents">
      ${session.v2
        ? html`<${Browser} key=${path} path=${path} needsCredentials=${session.auth} />`
        : html`<${Disabled} />`}
    </div>`;
}

const Disabled = () => html`
  <div class="card">
    <${Empty}>
      <strong>The v2 API is disabled on this member.</strong><br />
      Stored v2 keys are kept. To use them, restart it with <code>--enable-v2</code>, in a distribution
      that includes the v2 API.
    <//>
  </div>`;

function Browser({ path, needsCredentials }) {
  const isLocked = needsCredentials && !hasCredentials();
  const result = useQuery(async signal => !isLocked && read(path, signal), [isLocked]);
  const [dialog, open] = useDialog(result.reload);
  const isDenied = result.error?.status === 401;
  const go = event => {
    event.preventDefault();
    navigate('v2', fromText(event.target.elements.path.value));
    result.reload();
  };
  const content = node => {
    const View = node.children ? Directory : Key;
    return html`<${View} path=${path} node=${node} open=${open} onEdited=${saved => result.replace(saved ?? node)} />`;
  };
  return html`
    <form class="row" onSubmit=${go}>
      <input name="path" class="mono grow" aria-label="Path" defaultValue=${toText(path) ?? ''} />
      <button>Open</button>
      <button type="button" onClick=${() => open(Credentials)}>Credentials…</button>
      <button type="button" disabled=${isLocked} onClick=${() => open(NewKey, { path })}>New key…</button>
    </form>
    ${isLocked || isDenied
      ? html`<${Locked} error=${hasCredentials() && result.error} onUnlock=${() => open(Credentials)} />`
      : html`<${QueryResult} result=${result}>${content}<//>`}
    ${dialog}`;
}

const Locked = ({ error, onUnlock }) => html`
  <${Card} title="Credentials required">
    <div class="body stack">
      <p class="muted">The v2 API does not accept the console's token. It needs a v2 user who can read this path, or a
        v3 user with the root role.</p>
      <${ErrorMessage} error=${error} />
      <div><button class="primary" onClick=${onUnlock}>Enter credentials…</button></div>
    </div>
  <//>`;

function breadcrumbs(path) {
  const segments = segmentsOf(path);
  const crumb = (segment, i) => html`
    <span class="muted"> / </span>
    <a class="mono" href=${link('v2', pathOf(segments.slice(0, i + 1)))}>${escapeBytes(segment)}</a>`;
  return html`<a href=${link('v2')}>All keys</a>${segments.map(crumb)}`;
}

function Directory({ path, node, open }) {
  const [limit, setLimit] = useState(PAGE_ROWS);
  const row = ({ key, dir, value = '', ttl, modifiedIndex }) => [
    html`<a class="mono" href=${link('v2', fromText(key))}>${escapeText(key.split('/').at(-1))}${dir && '/'}</a>`,
    html`<code class="truncate excerpt">${excerpt(fromText(value.slice(0, EXCERPT_BYTES + 1)), EXCERPT_BYTES)}</code>`,
    ttl ? duration(ttl) : '–',
    number(modifiedIndex),
  ];
  const remove = path !== '/' && html`
    <button onClick=${() => open(DeleteDirectory, { path })}>Delete directory…</button>`;
  return html`
    <${Card} title=${breadcrumbs(path)} aside=${remove}>
      <${Table} columns=${['Name', 'Value', 'TTL', 'Modified index']} rows=${node.children.slice(0, limit).map(row)}
        empty="No keys to show." />
      ${node.children.length > limit && html`
        <button class="item more" onClick=${() => setLimit(limit + PAGE_ROWS)}>Show more</button>`}
    <//>`;
}

const Key = ({ path, node, open, onEdited }) => html`
  <${ValueCard} title=${breadcrumbs(path)} current=${node} writable mayInheritExpiry=${segmentsOf(path).length > 1}
    details="Modified at index ${number(node.revision)}${node.ttl ? ` · expires in ${duration(node.ttl)}` : ''}"
    absentText="This key does not exist."
    write=${(expected, value) => compareAndSwap(path, expected, value)} onEdited=${onEdited}
    onDelete=${() => open(DeleteKey, { path, node })} />`;

const Credentials = ({ onClose }) => html`
  <${Confirm} title="v2 credentials" confirmLabel="Continue" onClose=${onClose}
    action=${({ elements }) => setCredentials(elements.v2User.value, elements.v2Password.value)}>
    <label>User<input name="v2User" autocomplete="username" autocapitalize="none" required /></label>
    <label>Password<input name="v2Password" type="password" autocomplete="current-password" required /></label>
    <p>They are sent with each v2 request, and are discarded when you close or reload this page.</p>
  <//>`;

function NewKey({ path, onClose }) {
  const create = async ({ elements }) => {
    const name = fromText(elements.key.value);
    await compareAndSwap(name, ABSENT, fromText(elements.value.value));
    navigate('v2', name);
  };
  return html`
    <${Confirm} title="New v2 key" confirmLabel="Create" action=${create} onClose=${onClose}>
      <label>Path
        <input name="key" class="mono" required defaultValue=${toText(path.replace(/\/?$/, '/')) ?? ''} />
      </label>
      <label>Value<textarea name="value" rows="6" /></label>
    <//>`;
}

const DeleteKey = ({ path, node, onClose }) => html`
  <${Confirm} title="Delete v2 key" confirmLabel="Delete" danger onClose=${onClose}
    action=${() => compareAndSwap(path, node, null).then(() => openParent(path))}>
    <p>This deletes <code>${escapeBytes(path)}</code>, unless it has changed since you loaded it.</p>
    <strong>This cannot be undone.</strong>
  <//>`;

const DeleteDirectory = ({ path, onClose }) => html`
  <${Confirm} title="Delete v2 directory" confirmLabel="Delete" danger onClose=${onClose}
    action=${() => deleteDirectory(path).then(() => openParent(path))}>
    <p>This deletes <code>${escapeBytes(path)}</code> and everything below it, including hidden keys.</p>
    <strong>This cannot be undone.</strong>
    <${TypeToConfirm} text="delete" />
  <//>`;
