// Runs a cluster client for current_clients_test.py, which describes the protocol: node node_driver.js node-redis|valkey-glide
const fs = require('fs');
const path = require('path');
const readline = require('readline');

let client;

// GLIDE does not export its package.json, so require() cannot load it.
function installedVersion(name) {
  return JSON.parse(fs.readFileSync(path.join(process.env.NODE_PATH, name, 'package.json'))).version;
}

const common = {
  get: (key) => client.get(key),
  set: (key, value) => client.set(key, value),
};

const nodeRedis = {
  ...common,

  async connect({host, port, cache, timeout_ms}) {
    client = require('redis').createCluster({
      rootNodes: [{socket: {host, port}}],
      RESP: 3,
      clientSideCache: cache ? {ttl: 0, maxEntries: 0} : undefined,
      commandOptions: {timeout: timeout_ms},
    });
    // Without a listener, a failed connection attempt would end the process.
    client.on('error', (error) => console.error(String(error)));
    await client.connect();
    return installedVersion('redis');
  },
};

const valkeyGlide = {
  ...common,

  async connect({host, port, cache, timeout_ms, zone}) {
    const {ClientSideCache, GlideClusterClient, Logger} = require('@valkey/valkey-glide');
    // GLIDE logs to standard output, which carries the replies.
    Logger.init('off');
    client = await GlideClusterClient.createClient({
      addresses: [{host, port}],
      requestTimeout: timeout_ms,
      advancedConfiguration: {connectionTimeout: timeout_ms},
      clientSideCache: cache ? ClientSideCache.create(1024, 0, {serverAssisted: true}) : undefined,
      ...(zone && {readFrom: 'AZAffinity', clientAz: zone}),
    });
    return installedVersion('@valkey/valkey-glide');
  },

  // Continues the scan in progress, or starts one, and returns one page.
  async scan(match) {
    const {ClusterScanCursor} = require('@valkey/valkey-glide');
    const [cursor, keys] = await client.scan(this.cursor ?? new ClusterScanCursor(), {match, count: 20});
    this.cursor = cursor.isFinished() ? undefined : cursor;
    return {keys, finished: cursor.isFinished()};
  },
};

async function main() {
  const driver = {'node-redis': nodeRedis, 'valkey-glide': valkeyGlide}[process.argv[2]];
  for await (const line of readline.createInterface({input: process.stdin})) {
    const [operation, ...args] = JSON.parse(line);
    const reply = await driver[operation](...args).then(
      (value) => ({value: value ?? null}),
      (error) => ({error: `${error.constructor.name}: ${error.message}`}));
    console.log(JSON.stringify(reply));
  }
}

main().then(() => process.exit(), (error) => { console.error(error); process.exit(1); });
