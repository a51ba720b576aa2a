// A BullMQ producer or worker. It prints the name of each job that was acknowledged or delivered.
const { setTimeout: sleep } = require('timers/promises');
const { Queue, Worker } = require('bullmq');

const connection = process.env.STANDALONE_PORT ? { host: '127.0.0.1', port: process.env.STANDALONE_PORT, db: Number(process.env.DATABASE) } : {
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

function work() {
  const run = async (job) => {
    console.log(job.data.name);
    if (process.env.JOB_SECONDS) await sleep(1000 * process.env.JOB_SECONDS);
  };
  const worker = new Worker('jobs', run, { connection, runRetryDelay: 1000 }).on('error', report);
  process.on('SIGTERM', () => worker.close().then(() => process.exit()));
}

if (process.argv[2] === 'produce') produce();
else work();
