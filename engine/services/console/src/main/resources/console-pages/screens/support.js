import { query } from '../core/api.js';
import { download, html, useAction, useQuery } from '../core/hooks.js';
import { toArray } from '../core/text.js';
import { Card, ErrorMessage, Heading, QueryResult, Table } from '../components/common.js';

export default function Support() {
  const result = useQuery(signal => query('support', {}, signal), []);
  const save = useAction(async () => download('support.zip', [toArray(atob(await query('support-archive')))]));
  const settingRow = ([flag, value]) => [html`<code>--${flag}</code>`, html`<code class="muted wrap">${value}</code>`];
  const pluginRow = ({ name, kind, version, description }) =>
    [html`<strong>${name}</strong>`, kind, version, html`<span class="muted wrap">${description}</span>`];
  return html`
    <${Heading} title="Support" description="The support archive has the versions, settings, health, metrics and recent log lines of all members. It contains no keys, values, passwords or tokens.">
      <button class="primary" disabled=${save.busy} onClick=${save.run}>Download support archive</button>
    <//>
    <${ErrorMessage} error=${save.error} />
    <${QueryResult} result=${result}>${({ versions, settings, plugins }) => html`
      <div class="split">
        <${Card} title="Versions"><${Table} rows=${Object.entries(versions).map(([name, text]) => [name, html`<span class="wrap scroll few-lines">${text}</span>`])} /><//>
        <${Card} title="Non-default settings">
          <${Table} rows=${Object.entries(settings).map(settingRow)} empty="All flags have their default values." />
        <//>
      </div>
      <${Card} title="Plugins"><${Table} rows=${plugins.map(pluginRow)} /><//>`}
    <//>`;
}
