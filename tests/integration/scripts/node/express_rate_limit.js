// An Express application answers 429 from the fourth request on. The store loads its scripts by SCRIPT LOAD.
'use strict';
const assert = require('node:assert/strict');
const { once } = require('node:events');
const express = require('express');
const { rateLimit } = require('express-rate-limit');
const { RedisStore } = require('rate-limit-redis');
const { ioredis, isCluster, run } = require('./harness');

run(async () => {
  const client = ioredis();
  await client.ping();
  const sendCommand = async (...words) => {
    // Any primary may get the key, so all need the script.
    const targets = isCluster && words[0] === 'SCRIPT' ? client.nodes('master') : [client];
    return (await Promise.all(targets.map((target) => target.call(...words))))[0];
  };
  const limiter = rateLimit({ windowMs: 3600000, limit: 3, store: new RedisStore({ sendCommand }) });
  const server = express().use(limiter).get('/', (_request, response) => response.send('hello')).listen(0, '127.0.0.1');
  await once(server, 'listening');
  for (const wanted of [[200, '2'], [200, '1'], [200, '0'], [429, '0']]) {
    const response = await fetch(`http://127.0.0.1:${server.address().port}/`);
    assert.deepEqual([response.status, response.headers.get('x-ratelimit-remaining')], wanted);
  }
  assert.equal((await limiter.getKey('127.0.0.1')).totalHits, 4);
});
