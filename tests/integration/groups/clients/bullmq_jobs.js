// A BullMQ producer or worker. It prints the name of each job that was acknowledged or delivered.
const { setTimeout: sleep } = require('timers/promises');
const { Queue, Worker } = require('bullmq');

const connection = {
  name: 'mymaster', sentinels: JSON.parse(process.env.SENTINELS), db: Number(process.env.DATABASE),
  sentinelCommandTimeout: 500, connectTimeout: 1000, socketTimeout: 15000,
};
const report = (error) => console.error(String(error));

async function produce() {
  const queues = ['backlog', 'jobs'].map((name) => new Queue(name, { connection }).on('error', report));
  for (let number = Number(process.env.FIRST_JOB); ; ++number) {
    const name = `job-${number}`;
    await queues[number % 2].add('print', { name }, { removeOnComplete: true }).then(() => console.log(name), report);
    await sleep(1000 * process.env.INTERVAL);
  }
}

if (process.argv[2] === 'produce') produce();
else new Worker('jobs', async (job) => console.log(job.data.name), { connection, runRetryDelay: 1000 }).on('error', report);
