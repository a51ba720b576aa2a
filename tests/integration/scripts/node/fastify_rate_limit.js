// Two Fastify applications share one limit.
'use strict';
const assert = require('node:assert/strict');
const fastify = require('fastify');
const { ioredis, range, run } = require('./harness');

async function application() {
  const made = fastify();
  await made.register(require('@fastify/rate-limit'), { max: 3, timeWindow: 3600000, redis: ioredis() });
  made.get('/', async () => 'hello');
  return made;
}

run(async () => {
  const applications = [await application(), await application()];
  const statuses = [];
  for (const number of range(5)) statuses.push((await applications[number % 2].inject('/')).statusCode);
  assert.deepEqual(statuses, [200, 200, 200, 429, 429]);
});
