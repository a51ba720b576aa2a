// ioredis's defineCommand: alone, with bytes, in a pipeline, in a transaction, and after the server forgot the script.
'use strict';
const assert = require('node:assert/strict');
const { ioredis, isCluster, range, run } = require('./harness');

run(async () => {
  const client = ioredis();
  client.defineCommand('add', { numberOfKeys: 1, lua: 'return redis.call("INCRBY", KEYS[1], ARGV[1])' });
  client.defineCommand('swap', { numberOfKeys: 1, lua: 'return redis.call("SET", KEYS[1], ARGV[1], "GET")' });
  assert.deepEqual(await Promise.all(range(20).map((number) => client.add(`sum:${number}`, number))), range(20));

  const bytes = Buffer.from(range(256));
  assert.equal(await client.swap('bytes', bytes), null);
  assert.deepEqual(await client.swapBuffer('bytes', 'text'), bytes);

  assert.deepEqual(await client.pipeline().add('sum:1', 1).add('sum:1', 1).exec(), [[null, 2], [null, 3]]);
  assert.deepEqual(await client.multi().add('sum:1', 1).get('sum:1').exec(), [[null, 4], [null, '4']]);
  for (const node of isCluster ? client.nodes('master') : [client]) await node.script('FLUSH');
  assert.equal(await client.add('sum:1', 1), 5);
});
