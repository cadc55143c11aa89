// A receiver of webhooks.

import { randomBytes } from "node:crypto";
import { once } from "node:events";
import { writeFile } from "node:fs/promises";
import { createServer } from "node:http";
import { join } from "node:path";
import { json } from "node:stream/consumers";

/** Restarts the node with webhooks to a receiver that takes topics' messages and rejects events. */
export async function startReceiver(t, cluster) {
  const server = createServer(async (request, response) => {
    server.emit(request.url, await json(request));
    response.writeHead(request.url === "/topic" ? 200 : 422).end();
  }).listen(0, "127.0.0.1");
  t.after(() => server.close());
  await once(server, "listening");
  const url = `http://127.0.0.1:${server.address().port}`;
  const key = join(cluster.scratch, "webhooks.key");
  await writeFile(key, randomBytes(32).toString("hex"), { mode: 0o600 });
  await cluster.configure(`[webhooks]\nallow = ["${url}/"]\nkey_file = "${key}"`);
  return { server, url };
}
