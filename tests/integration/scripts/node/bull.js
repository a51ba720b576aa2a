// Bull: jobs by priority, one that is delayed, and one that fails at first.
'use strict';
const assert = require('node:assert/strict');
const Queue = require('bull');
const { ioredis, run, until } = require('./harness');

run(async () => {
  const createClient = () => ioredis({ maxRetriesPerRequest: null, enableReadyCheck: false });
  const queue = new Queue('work', { prefix: '{bull}', createClient });
  for (const priority of [3, 1, 2]) await queue.add({ number: priority }, { priority });
  const order = [];
  queue.process(async (job) => {
    if (job.data.shy && job.attemptsMade === 0) throw new Error('not yet');
    order.push(job.data.number);
    return job.data.number * 2;
  });
  const completed = (count) => until(async () => await queue.getCompletedCount() === count);
  await completed(3);
  assert.deepEqual(order, [1, 2, 3]);

  const delayed = await queue.add({ number: 4 }, { delay: 50 });
  const shy = await queue.add({ number: 5, shy: true }, { attempts: 2 });
  await completed(5);
  assert.equal((await queue.getJob(delayed.id)).returnvalue, 8);
  assert.equal((await queue.getJob(shy.id)).returnvalue, 10);
  await queue.obliterate({ force: true });
  assert.equal(await queue.getCompletedCount(), 0);
});
