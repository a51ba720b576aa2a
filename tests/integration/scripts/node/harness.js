// What the programs of libraries_test.py share: `node <program> <host:port> <single|cluster>` prints "ok" when the job is done.
'use strict';
const readline = require('node:readline');

const [host, portText] = process.argv[2].split(':');
const port = Number(portText);
const isCluster = process.argv[3] === 'cluster';

function ioredis(options = {}) {
  const Redis = require('ioredis');
  return isCluster ? new Redis.Cluster([{ host, port }], { redisOptions: options }) : new Redis({ host, port, ...options });
}

function nodeRedis(options = {}) {
  const { createClient, createCluster } = require('redis');
  const socket = { host, port };
  return (isCluster ? createCluster({ rootNodes: [{ socket }], ...options }) : createClient({ socket, ...options })).connect();
}

// Asks until `fact` gives something true, and returns that. The deadline is the test's, which ends this process.
async function until(fact) {
  for (;;) {
    const answer = await fact();
    if (answer) return answer;
    await new Promise((resolve) => setTimeout(resolve, 10));
  }
}

// Lets the test do something to the servers, and goes on when the test has done it.
function pause() {
  console.log('paused');
  return new Promise((resolve) => readline.createInterface({ input: process.stdin }).once('line', resolve));
}

// Exits by hand: some libraries keep timers and connections that cannot be closed from outside.
function run(job) {
  job().then(() => {
    process.stdout.write('ok\n', () => process.exit(0));
  }, (error) => {
    console.error(error);
    process.exit(1);
  });
}

const range = (count) => [...Array(count).keys()];

module.exports = { host, port, isCluster, ioredis, nodeRedis, until, pause, range, run };
