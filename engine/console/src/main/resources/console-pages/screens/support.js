import { ask } from '../core/api.js';
import { download, html, useAction, useAnswer } from '../core/view.js';
import { Card, Failure, Heading, Loaded, Table } from '../parts/basics.js';

export default function Support() {
  const answer = useAnswer(signal => ask('support', {}, signal), []);
  const save = useAction(async () => download('quorate-support.json', [JSON.stringify(await ask('support'), null, 2)]));
  const settingRow = ([flag, value]) => [html`<code>--${flag}</code>`, html`<code class="quiet wrap">${value}</code>`];
  const pluginRow = ({ name, kind, version, description }) =>
    [html`<strong>${name}</strong>`, kind, version, html`<span class="quiet wrap">${description}</span>`];
  return html`
    <${Heading} title="Support" about="The file has this page, the members and the metrics. It has no keys, values, passwords or tokens.">
      <button class="primary" disabled=${save.busy} onClick=${save.run}>Download the file</button>
    <//>
    <${Failure} error=${save.error} />
    <${Loaded} answer=${answer}>${({ versions, settings, plugins }) => html`
      <div class="split">
        <${Card} title="Versions"><${Table} rows=${Object.entries(versions).map(([name, text]) => [name, html`<span class="wrap">${text}</span>`])} /><//>
        <${Card} title="Settings that differ from their default">
          <${Table} rows=${Object.entries(settings).map(settingRow)} empty="No flag differs from its default." />
        <//>
      </div>
      <${Card} title="Plugins"><${Table} rows=${plugins.map(pluginRow)} /><//>`}
    <//>`;
}
