// Writes to a cluster with ioredis until its input ends: node rotating_client.js <port>.
// Each input line is the password for new connections, and is answered when one of them has written. The first connection stays open.
// Any error, and any disconnect of that connection, ends the process with a failure.
const Redis = require('ioredis');
const readline = require('readline');

let password;
let stopped = false;
let onRound;

function fail(error) {
  console.error(error);
  process.exit(1);
}

function connect() {
  const cluster = new Redis.Cluster([{host: '127.0.0.1', port: Number(process.argv[2])}], {redisOptions: {password}, slotsRefreshTimeout: 30000});
  cluster.on('error', fail);
  cluster.on('node error', error => /WRONGPASS|NOAUTH/.test(error.message) && fail(error));
  return cluster;
}

async function write() {
  const lasting = connect();
  let ids;
  while (!stopped) {
    const done = onRound;
    const fresh = connect();
    for (const key of ['a', 'b', 'c']) await Promise.all([lasting.incr(key), fresh.incr(key)]);
    fresh.disconnect();
    const now = String(await Promise.all(lasting.nodes('master').map(node => node.client('ID'))));
    if ((ids ??= now) !== now) fail('a connection was closed');
    done();
    await new Promise(resolve => setTimeout(resolve, 20));
  }
  process.exit(0);
}

(async () => {
  let writing;
  for await (password of readline.createInterface({input: process.stdin})) {
    await new Promise(resolve => {
      onRound = resolve;
      writing ??= write().catch(fail);
    });
    console.log('written');
  }
  stopped = true;
})();
