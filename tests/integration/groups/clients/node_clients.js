// Increments a key through ioredis or node-redis, with the settings that the guide recommends.
// The argument is the library's name in package.json, and also the key.
const { setTimeout: sleep } = require('timers/promises');

const library = process.argv[2];
const sentinels = JSON.parse(process.env.SENTINELS);
const password = process.env.PASSWORD;
const report = (error) => console.error(String(error));

function connect() {
  if (library.startsWith('ioredis')) {
    const Redis = require(library);
    return new Redis({
      name: 'mymaster', sentinels, password,
      sentinelCommandTimeout: 500, connectTimeout: 1000, socketTimeout: 5000,
    }).on('error', report);
  }
  const options = { pingInterval: 500, socket: { connectTimeout: 1000, socketTimeout: 5000 } };
  return require(library).createSentinel({
    name: 'mymaster', sentinelRootNodes: sentinels,
    sentinelClientOptions: options, nodeClientOptions: { ...options, password },
  }).on('error', report).connect();
}

async function main() {
  const client = await connect();
  for (;;) {
    await client.incr(library).catch(report);
    await sleep(20);
  }
}

main();
