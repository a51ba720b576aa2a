// Clients that have used their scripts before every primary was replaced use them afterwards, with no help.
'use strict';
const assert = require('node:assert/strict');
const { Queue, Worker } = require('bullmq');
const { defineScript } = require('redis');
const { ioredis, nodeRedis, pause, range, run, until } = require('./harness');

// A text of its own for each client, or one would load the script for the other.
const counting = (client) => `return redis.call("INCR", KEYS[1]) -- ${client}`;

run(async () => {
  const io = ioredis({ maxRetriesPerRequest: null });
  io.defineCommand('count', { numberOfKeys: 1, lua: counting('ioredis') });
  const parseCommand = (parser, key) => parser.pushKey(key);
  const count = defineScript({ NUMBER_OF_KEYS: 1, SCRIPT: counting('node-redis'), parseCommand });
  const node = await nodeRedis({ scripts: { count } });
  const options = { connection: io, prefix: '{failover}' };
  const queue = new Queue('doubles', options);
  new Worker('doubles', async (job) => job.data.number * 2, options).on('error', (error) => console.error(error));

  async function round(number) {
    for (const key of range(10)) {
      assert.equal(await io.count(`io:${key}`), number);
      assert.equal(await node.count(`node:${key}`), number);
    }
    const { id } = await queue.add('double', { number });
    assert.equal(await until(async () => (await queue.getJob(id)).returnvalue), number * 2);
  }

  await round(1);
  await pause();
  await round(2);
});
