// Bee-Queue adds jobs, raises delayed ones and looks for stalled ones by scripts.
'use strict';
const assert = require('node:assert/strict');
const { once } = require('node:events');
const Queue = require('bee-queue');
const { host, port, run } = require('./harness');

run(async () => {
  const queue = new Queue('sums', { redis: { host, port }, activateDelayedJobs: true });
  await queue.ready();
  const now = await queue.createJob({ x: 2, y: 3 }).save();
  const later = await queue.createJob({ x: 4, y: 5 }).delayUntil(Date.now() + 50).save();
  const results = Promise.all([once(now, 'succeeded'), once(later, 'succeeded')]);
  queue.process(async (job) => job.data.x + job.data.y);
  assert.deepEqual(await results, [[5], [9]]);
  assert.equal(await queue.checkStalledJobs(), 0);
  await queue.removeJob(now.id);
  assert.equal((await queue.checkHealth()).succeeded, 1);
});
