// Stores and fetches documents with node-redis and redis-om, for module_clients_test.py. It speaks the protocol of node_driver.js.
const readline = require("node:readline");
const { createCluster } = require("redis");
const { Repository, Schema } = require("redis-om");

let client, people;

const operations = {
  async connect(addresses) {
    client = createCluster({ rootNodes: addresses.map((address) => ({ url: `redis://${address}` })) });
    client.on("error", () => {}); // The commands report their own errors.
    await client.connect();
    const fields = { name: { type: "string" }, age: { type: "number" }, tags: { type: "string[]" } };
    people = new Repository(new Schema("person", fields, { dataStructure: "JSON" }), client);
  },
  async store(id, document) {
    await client.json.set(`document:${id}`, "$", { ...document, age: 0 });
    await client.json.numIncrBy(`document:${id}`, "$.age", document.age);
    await client.bf.add(`seen:${id}`, document.name);
    await people.save(id, document);
  },
  async fetch(id, name) {
    return [await client.json.get(`document:${id}`), await people.fetch(id), await client.bf.exists(`seen:${id}`, name)];
  },
};

(async () => {
  for await (const line of readline.createInterface({ input: process.stdin })) {
    const [operation, ...args] = JSON.parse(line);
    const reply = await operations[operation](...args).then((value) => ({ value: value ?? null }), (error) => ({ error: String(error) }));
    console.log(JSON.stringify(reply));
  }
})();
