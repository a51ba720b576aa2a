// A worker of node-resque takes a job and notes that it has it in one script, which uses cjson.
'use strict';
const assert = require('node:assert/strict');
const { Queue, Scheduler, Worker } = require('node-resque');
const { ioredis, run, until } = require('./harness');

run(async () => {
  const connection = { redis: ioredis() };
  const jobs = { add: { perform: async (x, y) => x + y } };
  const queue = new Queue({ connection }, jobs);
  const worker = new Worker({ connection, queues: ['sums'], timeout: 20 }, jobs);
  const scheduler = new Scheduler({ connection, timeout: 20 });
  const results = [];
  worker.on('success', (_queue, _job, result) => results.push(result));
  for (const part of [queue, worker, scheduler]) await part.connect();
  await queue.enqueue('sums', 'add', [1, 2]);
  await queue.enqueueIn(1, 'sums', 'add', [3, 4]);
  worker.start();
  scheduler.start();
  await until(() => results.length === 2);
  assert.deepEqual(results, [3, 7]);
  assert.equal(await queue.length('sums'), 0);
});
