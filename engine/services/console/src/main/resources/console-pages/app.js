// The application shell: login, navigation, theme and keyboard shortcuts.
import { logIn, onLogout, query } from './core/api.js';
import {
  html, navigate, render, useAction, useEffect, useEvent, useQuery, useRef, useRoute, useState,
} from './core/hooks.js';
import { ErrorMessage, Icon, QueryResult } from './components/common.js';
import Cluster from './screens/cluster.js';

// The server writes the name of the distribution into the title of the page.
const PRODUCT = document.title;

// Each screen is the default export of screens/NAME.js, which is loaded on first use.
const SCREENS = [
  { name: 'cluster', title: 'Cluster' },
  { name: 'keys', title: 'Keys' },
  { name: 'v2', title: 'v2 keys' },
  { name: 'watch', title: 'Watch' },
  { name: 'prefixes', title: 'Prefixes' },
  { name: 'leases', title: 'Leases & locks' },
  { name: 'access', title: 'Users & roles' },
  { name: 'maintenance', title: 'Maintenance', root: true },
  { name: 'support', title: 'Support', root: true },
];

function App() {
  const session = useQuery(signal => query('session', {}, signal), []);
  const [loggedOut, setLoggedOut] = useState(false);
  useEffect(() => onLogout(() => setLoggedOut(true)), []);
  const locked = loggedOut || session.error?.status === 401;
  const unlock = () => {
    setLoggedOut(false);
    session.reload();
  };
  // The layout stays mounted behind the login form, so that unsaved edits survive token expiry.
  return html`
    ${locked && html`<${Login} onDone=${unlock} />`}
    <div hidden=${locked}>
      <${QueryResult} result=${session}>${data => html`<${Layout} key=${data.user} session=${data} />`}<//>
    </div>`;
}

function Login({ onDone }) {
  const login = useAction(async ({ target: form }) => {
    await logIn(form.user.value, form.password.value);
    onDone();
  });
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
        <label>User<input name="user" autocomplete="username" autocapitalize="none" required autofocus /></label>
        <label>Password<input name="password" type="password" autocomplete="current-password" required /></label>
        <${ErrorMessage} error=${login.error} />
        <button class="primary" disabled=${login.busy}>Log in</button>
      </form>
    </dialog>`;
}

function Layout({ session }) {
  const route = useRoute();
  const screens = SCREENS.filter(screen => session.root || !screen.root);
  const { name, title } = screens.find(screen => screen.name === route.screen) ?? screens[0];
  const module = useQuery(() => import(`./screens/${name}.js`), [name]);
  const Screen = name === 'cluster' ? Cluster : module.data?.default;
  useEffect(() => void (document.title = `${title} · ${PRODUCT}`), [title]);
  useEvent('keydown', event => handleShortcut(event, screens));
  return html`
    <div class="layout">
      <aside>
        <a class="brand" href="#cluster"><img src="logo.svg" alt="" width="26" height="26" />${PRODUCT}</a>
        <nav aria-label="Screens">
          ${screens.map((screen, i) => html`
            <a href="#${screen.name}" aria-current=${screen.name === name ? 'page' : null}>
              <${Icon} name=${screen.name} /><span>${screen.title}</span><kbd>${i + 1}</kbd>
            </a>`)}
        </nav>
        <footer>
          <span class="muted grow truncate">${session.auth ? session.user : 'Auth disabled'}</span>
          ${session.auth && html`<button onClick=${() => location.reload()}>Log out</button>`}
          <button aria-label="Toggle dark mode" onClick=${toggleTheme}><${Icon} name="theme" /></button>
        </footer>
      </aside>
      <main key=${name}>
        <${ErrorMessage} error=${module.error} />
        ${Screen && html`<${Screen} session=${session} keyOrPrefix=${route.keyOrPrefix} />`}
      </main>
    </div>`;
}

function handleShortcut(event, screens) {
  const isTyping = event.target.closest('input, textarea, select, dialog, form');
  if (isTyping || event.ctrlKey || event.metaKey || event.altKey) return;
  if (screens[event.key - 1]) navigate(screens[event.key - 1].name);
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
