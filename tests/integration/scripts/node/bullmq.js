// BullMQ moves every job by a script, with arguments in MessagePack and results in JSON.
'use strict';
const assert = require('node:assert/strict');
const { FlowProducer, Queue, QueueEvents, Worker } = require('bullmq');
const { ioredis, range, run, until } = require('./harness');

// The braces keep all keys in one slot.
const options = { connection: ioredis({ maxRetriesPerRequest: null }), prefix: '{bullmq}' };

async function withWorker(name, work, use) {
  const queue = new Queue(name, options);
  const events = new QueueEvents(name, { ...options, lastEventId: '0' });
  const worker = new Worker(name, work, { ...options, autorun: false });
  await use({ queue, start: () => { worker.run(); }, result: (job) => job.waitUntilFinished(events) });
  await worker.close();
}

run(async () => {
  const order = [];
  await withWorker('priorities', async (job) => order.push(job.data.text), async ({ queue, start, result }) => {
    const withPriority = (priority) => ({ name: 'note', data: { text: `é${priority}` }, opts: { priority } });
    const jobs = await queue.addBulk([3, 1, 2].map(withPriority));
    start();
    await Promise.all(jobs.map(result));
    assert.deepEqual(order, ['é1', 'é2', 'é3']);
    assert.equal((await queue.clean(0, 10, 'failed')).length, 0);
    assert.equal(await queue.getCompletedCount(), 3);
  });

  const work = async (job) => {
    if (job.attemptsMade < job.data.failures) throw new Error('not yet');
    await job.updateProgress(50);
    return { attempts: job.attemptsMade + 1 };
  };
  await withWorker('retries', work, async ({ queue, start, result }) => {
    start();
    const again = { attempts: 3, backoff: { type: 'fixed', delay: 20 } };
    const lucky = await queue.add('lucky', { failures: 2 }, again);
    assert.deepEqual(await result(lucky), { attempts: 3 });
    assert.equal((await queue.getJob(lucky.id)).progress, 50);
    await assert.rejects(result(await queue.add('hopeless', { failures: 3 }, again)), /not yet/);

    const delayed = await queue.add('later', { failures: 0 }, { delay: 3600000, deduplication: { id: 'once' } });
    await queue.add('later', { failures: 0 }, { delay: 3600000, deduplication: { id: 'once' } });
    assert.equal(await queue.getDelayedCount(), 1);
    await delayed.promote();
    assert.deepEqual(await result(delayed), { attempts: 1 });

    await queue.upsertJobScheduler('often', { every: 50, limit: 3 }, { data: { failures: 0 } });
    await until(async () => await queue.getCompletedCount() === 5);
    await queue.obliterate({ force: true });
    assert.equal(await queue.getCompletedCount(), 0);
  });

  const sum = async (job) => Object.values(await job.getChildrenValues()).reduce((a, b) => a + b, job.data.number);
  await withWorker('flows', sum, async ({ start, result }) => {
    const children = range(4).map((number) => ({ name: 'child', queueName: 'flows', data: { number } }));
    const flow = await new FlowProducer(options).add({ name: 'parent', queueName: 'flows', data: { number: 100 }, children });
    start();
    assert.equal(await result(flow.job), 106);
  });
});
