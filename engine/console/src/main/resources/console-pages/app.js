// The frame around the screens: login, navigation, theme and shortcuts.
import { ask, logIn, whenLoggedOut } from './core/api.js';
import { go, html, render, useAction, useAnswer, useEffect, useEvent, useRoute, useState } from './core/view.js';
import { Failure, Icon, Loaded } from './parts/basics.js';
import Cluster from './screens/cluster.js';

// Each is the default export of screens/NAME.js, which is loaded when it is first opened.
const SCREENS = [
  { name: 'cluster', title: 'Cluster' },
  { name: 'keys', title: 'Keys' },
  { name: 'watch', title: 'Watch' },
  { name: 'prefixes', title: 'Prefixes' },
  { name: 'leases', title: 'Leases & locks' },
  { name: 'access', title: 'Users & roles' },
  { name: 'upkeep', title: 'Maintenance', root: true },
  { name: 'support', title: 'Support', root: true },
];

function App() {
  const session = useAnswer(signal => ask('session', {}, signal), []);
  const [loggedOut, setLoggedOut] = useState(false);
  useEffect(() => whenLoggedOut(() => setLoggedOut(true)), []);
  const locked = loggedOut || session.error?.status === 401;
  const unlock = () => {
    setLoggedOut(false);
    session.reload();
  };
  // The frame stays behind the login, so that an edit outlives the end of a token.
  return html`
    ${locked && html`<${Login} onDone=${unlock} />`}
    <div hidden=${locked}>
      <${Loaded} answer=${session}>${its => html`<${Frame} key=${its.user} session=${its} />`}<//>
    </div>`;
}

function Login({ onDone }) {
  const login = useAction(async ({ target: form }) => {
    await logIn(form.user.value, form.password.value);
    onDone();
  });
  return html`
    <form class="login card" onSubmit=${login.run}>
      <img src="logo.svg" alt="" width="44" height="44" />
      <h1>Log in to Quorate</h1>
      <p class="quiet">You will see what your roles allow. The login ends when this page is closed or reloaded.</p>
      <label>User<input name="user" autocomplete="username" autocapitalize="none" required autofocus /></label>
      <label>Password<input name="password" type="password" autocomplete="current-password" required /></label>
      <${Failure} error=${login.error} />
      <button class="primary" disabled=${login.busy}>Log in</button>
    </form>`;
}

function Frame({ session }) {
  const route = useRoute();
  const screens = SCREENS.filter(screen => session.root || !screen.root);
  const { name, title } = screens.find(screen => screen.name === route.screen) ?? screens[0];
  const module = useAnswer(() => import(`./screens/${name}.js`), [name]);
  const Screen = name === 'cluster' ? Cluster : module.data?.default;
  useEffect(() => void (document.title = `${title} · Quorate`), [title]);
  useEvent('keydown', event => shortcut(event, screens));
  return html`
    <div class="frame">
      <aside>
        <a class="brand" href="#cluster"><img src="logo.svg" alt="" width="26" height="26" />Quorate</a>
        <nav aria-label="Screens">
          ${screens.map((screen, i) => html`
            <a href="#${screen.name}" aria-current=${screen.name === name ? 'page' : null}>
              <${Icon} name=${screen.name} /><span>${screen.title}</span><kbd>${i + 1}</kbd>
            </a>`)}
        </nav>
        <footer>
          <span class="quiet grow cut">${session.auth ? session.user : 'Auth is off'}</span>
          ${session.auth && html`<button onClick=${() => location.reload()}>Log out</button>`}
          <button aria-label="Dark or light" onClick=${switchTheme}><${Icon} name="theme" /></button>
        </footer>
      </aside>
      <main key=${name}>
        <${Failure} error=${module.error} />
        ${Screen && html`<${Screen} session=${session} subject=${route.subject} />`}
      </main>
    </div>`;
}

function shortcut(event, screens) {
  const typing = event.target.closest('input, textarea, select, dialog, form');
  if (typing || event.ctrlKey || event.metaKey || event.altKey) return;
  if (screens[event.key - 1]) go(screens[event.key - 1].name);
  if (event.key === '/') {
    event.preventDefault();
    document.querySelector('input[type=search]')?.focus();
  }
}

function switchTheme() {
  const { dataset } = document.documentElement;
  const dark = dataset.theme ? dataset.theme === 'dark' : matchMedia('(prefers-color-scheme: dark)').matches;
  localStorage.theme = dataset.theme = dark ? 'light' : 'dark';
}

document.documentElement.dataset.theme = localStorage.theme ?? '';
render(html`<${App} />`, document.getElementById('app'));
