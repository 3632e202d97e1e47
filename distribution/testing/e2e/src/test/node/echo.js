// The Node.js client of ClientEventsIT. EchoClients describes what it does.
//
// Usage: node echo.js ENDPOINT...
'use strict';

const { setTimeout: sleep } = require('node:timers/promises');
const { Etcd3 } = require('etcd3');

const KEY = 'app/source';
const connect = () =>
  new Etcd3({
    hosts: process.argv.slice(2).map(endpoint => `http://${endpoint}`),
    auth: { username: 'app', password: 'secret' },
    defaultCallOptions: context => (context.isStream ? {} : { deadline: Date.now() + 15000 }),
  });

// The library does not replace a token whose auth revision is old, so a failed request gets a new client.
let requests = connect();
async function retry(call) {
  for (;;) {
    try {
      return await call(requests);
    } catch {
      requests.close();
      requests = connect();
      await sleep(200);
    }
  }
}

const echo = (source, reads) =>
  retry(client =>
    client.if(KEY, 'Mod', '==', source.mod_revision).then(client.put('app/echo/node').value(`${source.value} ${reads}`)).commit());

// Returns when the next revision has been compacted, which the library reports as a cancellation without a reason.
async function watch(lastRevision, reads) {
  for (;;) {
    const client = connect();
    const watcher = client.watch().key(KEY).startRevision(String(BigInt(lastRevision) + 1n)).watcher();
    // Second, because the library creates no further watch after one that is refused.
    client.watch().key('other/source').watcher().on('error', () => {});
    watcher.on('put', source => {
      lastRevision = source.mod_revision;
      echo(source, reads);
    });
    const error = await new Promise(resolve => watcher.on('error', resolve));
    client.close();
    console.error('node:', error.message);
    if (/canceled: *$/.test(error.message)) return;
    await sleep(200);
  }
}

async function main() {
  for (let reads = 1; ; reads++) {
    const read = await retry(client => client.get(KEY).exec());
    await echo(read.kvs[0], reads);
    await watch(read.header.revision, reads);
  }
}

main();
