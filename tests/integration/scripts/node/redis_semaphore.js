// redis-semaphore: no more holders than places, and a mutex that loses no update.
'use strict';
const assert = require('node:assert/strict');
const { Mutex, Semaphore } = require('redis-semaphore');
const { ioredis, range, run } = require('./harness');

run(async () => {
  const client = ioredis();
  const places = range(5).map(() => new Semaphore(client, 'places', 3, { acquireAttemptsLimit: 1, lockTimeout: 600000 }));
  const taken = [];
  for (const place of places) taken.push(await place.tryAcquire());
  assert.deepEqual(taken, [true, true, true, false, false]);
  await places[0].release();
  assert.equal(await places[4].tryAcquire(), true);

  await Promise.all(range(10).map(async () => {
    const mutex = new Mutex(client, 'counting', { lockTimeout: 600000, acquireTimeout: 600000 });
    await mutex.acquire();
    await client.set('guarded', Number(await client.get('guarded')) + 1);
    await mutex.release();
  }));
  assert.equal(await client.get('guarded'), '10');
});
