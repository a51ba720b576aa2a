// Writes to the primary that Sentinels name until its input ends: node ioredis_sentinel.js <port>...
// Prints the port of each primary it comes to. sentinel_test.py runs it.
const Redis = require('ioredis');

const sentinels = process.argv.slice(2).map((port) => ({host: '127.0.0.1', port: Number(port)}));
const client = new Redis({sentinels, name: 'shop'});
client.on('error', () => {});  // it tries again by itself

let known = null;
async function write() {
  try {
    await client.set('by:node', 'x');
    const port = client.stream.remotePort;
    if (port && port !== known) console.log(known = port);
  } catch (error) {
    // The next one may go elsewhere.
  }
  setTimeout(write, 50);
}
write();
process.stdin.on('end', () => process.exit(0));
process.stdin.resume();
