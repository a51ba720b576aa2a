// Redlock takes, extends and frees a lock by scripts.
'use strict';
const assert = require('node:assert/strict');
const Redlock = require('redlock');
const { ioredis, run } = require('./harness');

run(async () => {
  const client = ioredis();
  const redlock = new Redlock([client], { retryCount: 0 });
  const lock = await redlock.lock(['{accounts}:1', '{accounts}:2'], 60000);
  await assert.rejects(redlock.lock('{accounts}:2', 60000), { name: 'LockError' });
  await lock.extend(600000);
  assert.ok(await client.pttl('{accounts}:1') > 60000);
  await lock.unlock();
  await (await redlock.lock('{accounts}:2', 60000)).unlock();
  assert.equal(await client.exists('{accounts}:1', '{accounts}:2'), 0);
});
