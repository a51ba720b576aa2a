// Listens to a cluster with one client of ioredis and publishes with another:
// node ioredis_listener.js <protocol version> <host:port> <channel> <pattern> <shard channel>...
// Prints what it hears, a line of JSON each: [kind, channel, moment]. A message is the moment it was sent at, in
// seconds of the machine's monotonic clock. listening_clients_test.py runs it and lets it alone.
const Redis = require('ioredis');

const [protocol, address, channel, pattern, ...shardChannels] = process.argv.slice(2);
const [host, port] = address.split(':');
const tell = (...words) => console.log(JSON.stringify(words));
const quiet = () => {};  // it tries again by itself

// ioredis can drop a node's connection and its error listener before it has read everything. A late `sunsubscribe` for a
// moved slot then raises an unhandled error, with redis-server too. This race was seen in 5.11, and 6.2 still has the error.
process.on('uncaughtException', (error) => {
  if (!error.message.startsWith('Command queue state error')) throw error;
});

async function listen() {
  const listener = new Redis.Cluster([{host, port: Number(port)}], {
    shardedSubscribers: true, slotsRefreshInterval: 500, redisOptions: {protocol: Number(protocol)},
  });
  listener.on('error', quiet);
  listener.on('message', (from, moment) => tell('message', from, Number(moment)));
  listener.on('pmessage', (_, from, moment) => tell('pmessage', from, Number(moment)));
  listener.on('smessage', (from, moment) => tell('smessage', from, Number(moment)));
  await listener.subscribe(channel);
  await listener.psubscribe(pattern);
  for (const each of shardChannels) await listener.ssubscribe(each);
}

function publish() {
  const publisher = new Redis.Cluster([{host, port: Number(port)}]);
  publisher.on('error', quiet);
  setInterval(() => {
    const moment = Number(process.hrtime.bigint()) / 1e9;
    publisher.publish(channel, moment).catch(quiet);
    for (const each of shardChannels) publisher.spublish(each, moment).catch(quiet);
  }, 25);
}

process.stdin.on('end', () => process.exit());
process.stdin.resume();
listen().then(publish, (error) => { console.error(error); process.exit(1); });
