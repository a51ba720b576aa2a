// Reads through node-redis's client-side cache: node node_redis_cache.js server|cluster <host:port>...
// Each line of input is a key; the answer is a line of JSON: its value, or the error that came instead, and how many
// connections the client had made when it was asked. listening_clients_test.py runs it.
const readline = require('readline');
const {createClient, createCluster} = require('redis');

const [kind, ...addresses] = process.argv.slice(2);
const options = {RESP: 3, clientSideCache: {ttl: 0, maxEntries: 0, evictPolicy: 'LRU'}};
const nodes = addresses.map((address) => ({url: `redis://${address}`}));
const client = kind === 'cluster' ? createCluster({rootNodes: nodes, ...options}) : createClient({...nodes[0], ...options});

let connections = 0;
client.on('ready', () => { ++connections; });
client.on('error', () => {});  // it tries again by itself

async function answer() {
  await client.connect();
  for await (const key of readline.createInterface({input: process.stdin})) {
    const found = {connections};
    try {
      found.value = await client.get(key);
    } catch (error) {
      found.error = error.message;
    }
    console.log(JSON.stringify(found));
  }
}

answer().then(() => process.exit(), (error) => { console.error(error); process.exit(1); });
