// RSMQ hands a message out and hides it from other receivers in one script.
'use strict';
const assert = require('node:assert/strict');
const RedisSMQ = require('rsmq');
const { host, port, run, until } = require('./harness');

run(async () => {
  const rsmq = new RedisSMQ({ host, port });
  const qname = 'letters';
  await rsmq.createQueueAsync({ qname, vt: 3600 });
  const id = await rsmq.sendMessageAsync({ qname, message: 'hello' });
  const received = await rsmq.receiveMessageAsync({ qname });
  assert.deepEqual([received.id, received.message, received.rc], [id, 'hello', 1]);
  assert.deepEqual(await rsmq.receiveMessageAsync({ qname }), {});

  assert.equal(await rsmq.changeMessageVisibilityAsync({ qname, id, vt: 0 }), 1);
  const popped = await until(async () => {
    const message = await rsmq.popMessageAsync({ qname });
    return message.id && message;
  });
  assert.deepEqual([popped.message, popped.rc], ['hello', 2]);
  assert.equal((await rsmq.getQueueAttributesAsync({ qname })).msgs, 0);
});
