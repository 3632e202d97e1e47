// The application shell: login, navigation, theme and keyboard shortcuts.
import { heartbeat, logIn, logOut, query, refreshSession } from './core/api.js';
import { hasDrafts } from './core/drafts.js';
import { escapeText } from './core/text.js';
import {
  html, link, render, useAction, useDialog, useEffect, useEvent, useQuery, useRef, useRoute, useState,
} from './core/hooks.js';
import { Confirm, ErrorMessage, Icon } from './components/common.js';
import Access from './screens/access.js';
import Cluster from './screens/cluster.js';
import Keys from './screens/keys.js';
import Leases from './screens/leases.js';
import Maintenance from './screens/maintenance.js';
import Prefixes from './screens/prefixes.js';
import Support from './screens/support.js';
import V2Keys from './screens/v2.js';
import Watch from './screens/watch.js';

// The server writes the name of the distribution into the title of the page.
const PRODUCT = document.title;

const HEARTBEAT_MILLIS = 3000;

// All screens are loaded with the page, because a browser never repeats the import of a module that has failed.
// With `resumes`, the navigation returns to the prefix that the screen had last.
const SCREENS = [
  { name: 'cluster', Screen: Cluster, title: 'Cluster' },
  { name: 'keys', Screen: Keys, title: 'Keys' },
  { name: 'v2', Screen: V2Keys, title: 'v2 keys' },
  { name: 'watch', Screen: Watch, title: 'Watch', resumes: true },
  { name: 'prefixes', Screen: Prefixes, title: 'Prefixes' },
  { name: 'leases', Screen: Leases, title: 'Leases & locks' },
  { name: 'access', Screen: Access, title: 'Users & roles' },
  { name: 'maintenance', Screen: Maintenance, title: 'Maintenance', root: true },
  { name: 'support', Screen: Support, title: 'Support', root: true },
];

function App() {
  const [session, setSession] = useState();
  const [locked, setLocked] = useState(false);
  // Why the login form is shown.
  const [notice, setNotice] = useState();
  const firstLoad = useQuery(async signal => session ?? setSession(await query('session', {}, signal)), []);
  const member = useQuery(heartbeat, [], HEARTBEAT_MILLIS);
  const begin = next => {
    if (next?.user !== session?.user) dispatchEvent(new Event('userchange'));
    setSession(next);
    setLocked(!next);
    setNotice();
  };
  const logout = useAction(async () => {
    begin();
    setNotice(await logOut());
  });
  useEvent('expired', ({ detail }) => {
    setLocked(true);
    setNotice(detail ?? (session && (session.auth ? 'Your session has ended. Log in again.' : 'Authentication has been enabled.')));
  });
  // A page that the browser restores from its cache must show nothing of the session.
  useEvent('pagehide', () => session?.auth && logout.run());
  const isAuthDisabled = member.data?.auth === false && (locked || session?.auth);
  useEffect(() => void (isAuthDisabled && logIn(undefined, begin).catch(() => {})), [member.data]);
  useEffect(() => {
    if (!member.data?.auth || !session) return;
    // The response may arrive after a logout, or after another user has logged in.
    const follow = next => setSession(current => (next?.auth && next.user === current?.user ? next : current));
    refreshSession().then(follow, () => {});
  }, [member.data]);
  // The layout stays mounted behind the login form, so that unsaved edits survive token expiry. Another user gets a new one.
  return html`
    ${locked && html`<${Login} onSession=${begin} notice=${notice} logout=${session ? {} : logout} />`}
    <div hidden=${locked}>
      ${session
        ? html`<${Layout} key=${session.user} session=${session} member=${member} onLogout=${logout.run} />`
        : html`<${ErrorMessage} error=${firstLoad.error} />`}
    </div>`;
}

function Login({ onSession, notice, logout }) {
  const login = useAction(({ target: form }) => logIn({ name: form.user.value, password: form.password.value }, onSession));
  // The form is modal, because a dialog that was open when the token expired would otherwise make it inert.
  const dialog = useRef();
  const show = () => dialog.current?.showModal();
  useEffect(show, []);
  return html`
    <dialog ref=${dialog} class="login card" aria-label="Log in" onClose=${show}>
      <form class="stack" onSubmit=${login.run}>
        <img src="logo.svg" alt="" width="44" height="44" />
        <h1>Log in to ${PRODUCT}</h1>
        <p class="muted">Your roles determine what you can see. Closing or reloading this page logs you out.</p>
        ${notice && html`<p class="note" role="status">${notice}</p>`}
        ${logout.busy && html`<p class="note" role="status">Waiting for the cluster to confirm the logout…</p>`}
        ${logout.error && html`<p class="note warn">${logout.error.message} A change of the password ends all sessions.</p>`}
        <label>User<input name="user" autocomplete="username" autocapitalize="none" required autofocus /></label>
        <label>Password<input name="password" type="password" autocomplete="current-password" required /></label>
        <${ErrorMessage} error=${login.error} />
        <button class="primary" disabled=${login.busy}>Log in</button>
      </form>
    </dialog>`;
}

function Layout({ session, member, onLogout }) {
  const [dialog, open] = useDialog();
  const askBefore = proceed => open(DiscardDraft, { proceed });
  const route = useRoute(askBefore);
  // What a screen keeps while another is open.
  const retained = useRef({}).current;
  const screens = SCREENS.filter(screen => session.root || !screen.root);
  const { name, title, Screen, resumes } = screens.find(screen => screen.name === route.screen) ?? screens[0];
  const lastPrefixes = useRef({}).current;
  if (resumes) lastPrefixes[name] = route.keyOrPrefix;
  const links = screens.map(screen => link(screen.name, lastPrefixes[screen.name]));
  useEffect(() => void (document.title = `${title} · ${PRODUCT}`), [title]);
  useEvent('keydown', event => handleShortcut(event, links));
  return html`
    <div class="layout">
      <aside>
        <a class="brand" href="#cluster"><img src="logo.svg" alt="" width="26" height="26" />${PRODUCT}</a>
        <nav aria-label="Screens">
          ${screens.map((screen, i) => html`
            <a href=${links[i]} aria-current=${screen.name === name ? 'page' : null}>
              <${Icon} name=${screen.name} /><span>${screen.title}</span><kbd>${i + 1}</kbd>
            </a>`)}
        </nav>
        <footer>
          <span class="muted grow truncate">${session.auth ? escapeText(session.user) : 'Auth disabled'}</span>
          ${session.auth && html`<button onClick=${() => (hasDrafts() ? askBefore(onLogout) : onLogout())}>Log out</button>`}
          <button aria-label="Toggle dark mode" onClick=${toggleTheme}><${Icon} name="theme" /></button>
        </footer>
      </aside>
      <main key=${name}>
        <div class="contents">${name !== 'cluster' && html`<${StaleDataWarning} ...${member} />`}</div>
        <${Screen} session=${session} keyOrPrefix=${route.keyOrPrefix} retained=${retained} />
      </main>
    </div>
    ${dialog}`;
}

function StaleDataWarning({ data, error }) {
  const cause = error ? 'does not respond' : data?.hasLeader === false ? 'has no leader' : data?.lagging && 'lags behind the cluster';
  return cause && html`<p class="note warn" role="status">This member ${cause}, so this screen may be out of date.</p>`;
}

const DiscardDraft = ({ proceed, onClose }) => html`
  <${Confirm} title="Discard your draft?" confirmLabel="Discard" danger action=${async () => void proceed()} onClose=${onClose}>
    <p>The value that you typed is not saved.</p>
  <//>`;

function handleShortcut(event, links) {
  const isTyping = event.target.closest('input, textarea, select, dialog, form');
  if (isTyping || event.ctrlKey || event.metaKey || event.altKey) return;
  if (links[event.key - 1]) location.assign(links[event.key - 1]);
  if (event.key === '/') {
    event.preventDefault();
    document.querySelector('input[type=search]')?.focus();
  }
}

function toggleTheme() {
  const { dataset } = document.documentElement;
  const dark = dataset.theme ? dataset.theme === 'dark' : matchMedia('(prefers-color-scheme: dark)').matches;
  localStorage.theme = dataset.theme = dark ? 'light' : 'dark';
}

document.documentElement.dataset.theme = localStorage.theme ?? '';
render(html`<${App} />`, document.getElementById('app'));
