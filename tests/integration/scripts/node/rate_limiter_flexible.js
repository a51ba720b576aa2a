// rate-limiter-flexible lets 5 of 20 simultaneous calls pass, through either client.
'use strict';
const assert = require('node:assert/strict');
const { RateLimiterRedis, RateLimiterRes } = require('rate-limiter-flexible');
const { ioredis, nodeRedis, range, run } = require('./harness');

run(async () => {
  const stores = [{ keyPrefix: 'io', storeClient: ioredis() },
                  { keyPrefix: 'node', storeClient: await nodeRedis(), useRedisPackage: true }];
  for (const store of stores) {
    const limiter = new RateLimiterRedis({ points: 5, duration: 3600, ...store });
    const answers = await Promise.allSettled(range(20).map(() => limiter.consume('ann')));
    const refusals = answers.filter((answer) => answer.status === 'rejected').map((answer) => answer.reason);
    for (const refusal of refusals) assert.ok(refusal instanceof RateLimiterRes && refusal.msBeforeNext > 0, refusal);
    assert.equal(refusals.length, 15);
    assert.equal((await limiter.consume('bob', 2)).remainingPoints, 3);
  }
});
