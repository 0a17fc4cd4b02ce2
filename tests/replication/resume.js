// Reads the table "journal" from the slot "node" until the row 0, and prints its keys. The library
// confirms each message and supplies the position to resume at. The connection is dropped now and
// then, also inside a transaction.
const { LogicalReplicationService, PgoutputPlugin } = require("pg-logical-replication");

const MESSAGES_PER_CONNECTION = 200;
const PATIENCE_MS = 120000;
const ports = process.argv.slice(2).map(Number);
let progressAt = Date.now();
let finished = false;

// Returns the position at which the connection has ended.
async function consume(port, position) {
  const service = new LogicalReplicationService(
    { host: "127.0.0.1", port, user: "test", database: "meridian" });
  const plugin = new PgoutputPlugin({ protoVersion: 1, publicationNames: ["journal"] });
  let keys = [];
  let count = 0;
  const failure = await new Promise((end) => {
    service.on("error", end);
    service.on("data", (lsn, message) => {
      if (message.tag === "insert") {
        keys.push(message.new.n);
      } else if (message.tag === "commit") {
        keys.forEach((key) => console.log(String(key)));
        finished ||= keys.includes(0);
        progressAt = Date.now();
        keys = [];
      }
      if (finished || ++count === MESSAGES_PER_CONNECTION) {
        end();
      }
    });
    service.subscribe(plugin, "node", position).then(() => end(), end);
  });
  await service.stop();
  if (failure && Date.now() - progressAt > PATIENCE_MS) {
    throw failure;
  }
  if (failure) {
    await new Promise((resume) => setTimeout(resume, 100));
  }
  return count > 0 ? service.lastLsn() : position;
}

(async () => {
  for (let i = 0, position; !finished; i++) {
    position = await consume(ports[i % ports.length], position);
  }
})();
