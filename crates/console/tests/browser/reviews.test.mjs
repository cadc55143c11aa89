// Every value that a form's review shows can be read back after saving.

import { test } from "node:test";
import { startCluster } from "./harness.mjs";
import { startReceiver } from "./receiver.mjs";
import { administration } from "./reviews/administration.mjs";
import { APPLICATIONS } from "./reviews/applications.mjs";
import { CARDS } from "./reviews/cards.mjs";
import { JOBS } from "./reviews/counter.mjs";
import { Driver } from "./reviews/driver.mjs";
import { MISTAKES } from "./reviews/mistakes.mjs";
import { populate } from "./reviews/people.mjs";

test("the review is what is saved", async (t) => {
  // A single node has no store for images.
  const cluster = await startCluster(t, { nodes: 3 });
  const receiver = await startReceiver(t, cluster);
  await populate(cluster);
  const driver = new Driver(cluster);
  for (const sample of [...JOBS, ...MISTAKES, ...CARDS, ...APPLICATIONS, ...administration(receiver)]) {
    await t.test(sample.name, () => driver.check(sample));
  }
});
