// Listens to a shard channel on the node it is given, once by RESP2 and once by RESP3:
// node node_redis_shard_listener.js <host:port> <shard channel>
// Prints a line of JSON for what it hears and for what the library says of the channel's move: [protocol, event, channel].
// listening_clients_test.py runs it.
const {createClient} = require('redis');

const [address, channel] = process.argv.slice(2);

async function listen(protocol) {
  const tell = (event, about) => console.log(JSON.stringify([protocol, event, about]));
  const client = createClient({url: `redis://${address}`, RESP: protocol});
  client.on('error', (error) => tell(`error: ${error.message}`, null));
  client.on('sharded-channel-moved', (moved) => tell('moved', moved));
  await client.connect();
  await client.sSubscribe(channel, (_, from) => tell('message', from));
  tell('listening', channel);
}

process.stdin.on('end', () => process.exit());
process.stdin.resume();
Promise.all([listen(2), listen(3)]).catch((error) => { console.error(error); process.exit(1); });
