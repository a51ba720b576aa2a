// node-redis loads a library of functions, lists it and calls it, in both protocols.
'use strict';
const assert = require('node:assert/strict');
const { isCluster, nodeRedis, range, run } = require('./harness');

const LIBRARY = `#!lua name=stock
redis.register_function('put', function(keys, args) return redis.call('HINCRBY', keys[1], args[1], args[2]) end)
redis.register_function{function_name = 'count', flags = {'no-writes'},
                        callback = function(keys) return redis.call('HGETALL', keys[1]) end}`;

run(async () => {
  for (const RESP of [2, 3]) {
    const client = await nodeRedis({ RESP });
    for (const node of isCluster ? await Promise.all(client.masters.map((master) => client.nodeClient(master))) : [client]) {
      assert.equal(await node.functionLoad(LIBRARY, { REPLACE: true }), 'stock');
      const [library] = await node.functionList({ LIBRARYNAME: 'stock' });
      const flagsByName = Object.fromEntries(library.functions.map(({ name, flags }) => [name, flags]));
      assert.deepEqual(flagsByName, { put: [], count: ['no-writes'] });
    }
    for (const number of range(10)) {
      const keys = [`shelf:${RESP}:${number}`];
      assert.equal(await client.fCall('put', { keys, arguments: ['nails', String(number)] }), number);
      assert.deepEqual(await client.fCallRo('count', { keys }), ['nails', String(number)]);
    }
  }
});
