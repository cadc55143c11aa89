// The operator's pages, during a real backup, a drill and the loss of every voter.

import assert from "node:assert/strict";
import { join } from "node:path";
import { test } from "node:test";
import { follow, inspect, inspectBoth, inspectPhone, shows, startCluster } from "./harness.mjs";

test("the cluster page follows a drill without a reload, and lists its report", async (t) => {
  const cluster = await startCluster(t, { nodes: 4, persons: 20 });
  const page = await cluster.open("operator@central");
  const until = (selector, hasText) => page.locator(selector, { hasText }).waitFor();
  await until("#backup strong", "None");
  const repository = join(cluster.scratch, "backups");
  await cluster.banyan("--as", "operator@central", "backup", "create", "--to", repository);
  await until("#backup strong", /\d\d\/\d\d\/\d{4}/);
  await until("#survival strong", /^Met/);
  await shows(page, /central-1[^]*4 \/ 4[^]*36\d days left/);
  await until("#backups", "Backup made");
  await until("#writes", "Writes are being accepted");
  await inspectBoth(page, "cluster");

  await follow(page, "Drills");
  await shows(page, /Site outage\s+No pass yet/);
  const plan = page.locator("tr", { hasText: "Site outage: Hà Nội" });
  assert.match(await plan.innerText(), /2 of 3; 2 needed\s+Continue/);
  const [, ...command] = (await plan.locator("code").innerText()).split(" ");
  await follow(page, "Cluster");
  const watch = async () => {
    await until(".member", /central-1\s*Not responding/);
    await until("#leader strong", /recovery-1|da-nang-1/);
    await until("#survival strong", "Not met");
    await inspect(page, "cluster-drill");
  };
  const options = ["--down", "20", "--clients", "1", "--dir", cluster.dir];
  // The drill restarts nodes, so it must end before the cluster is stopped.
  for (const it of await Promise.allSettled([cluster.banyan(...command, ...options), watch()])) {
    assert.ifError(it.reason);
  }
  await until("#survival strong", /^Met/);
  await follow(page, "Drills");
  assert.match(await page.innerText(".pauses h3"), /Passed/);
  assert.equal(await page.locator(".pauses .card svg").count(), 1);
  await inspectBoth(page, "drills");

  await follow(page, "Cluster");
  await until("#elections", /(recovery-1|da-nang-1) became leader/);
  for (const node of ["central-1", "recovery-1"]) await cluster.signal(node, "SIGKILL");
  await until("#writes", /Writes have stopped.*Since/);
  assert.notEqual(await page.innerText("#survival strong"), "Met");
  await inspectBoth(page, "cluster-no-quorum");

  await cluster.signal("da-nang-1", "SIGKILL");
  const killed = Date.now();
  await until("#writes", "Writes have stopped in Nghệ An");
  await until("#outages", /nghe-an-1.*ongoing/);
  await inspectBoth(page, "cluster-cut-off");

  // With the last witness gone too, the voters must tell the outage from their own files.
  await cluster.signal("nghe-an-1", "SIGKILL");
  const down = (Date.now() - killed) / 1000;
  await cluster.banyan("cluster", "down", "--dir", cluster.dir, "--grace", "1");
  await cluster.banyan("cluster", "up", "--topology", "topology.toml", "--dir", cluster.dir);
  await until("#writes", "Writes are being accepted");
  await until("#outages .event:first-of-type", /Writes stopped: No quorum.*for \d/);
  const [, minutes = 0, seconds] = /for (?:(\d+) min )?(\d+) s/.exec(await page.innerText("#outages"));
  assert.ok(minutes * 60 + Number(seconds) >= down);
  await until("#backups", "Backup made");
  await inspectBoth(page, "cluster-recovered");
  await inspectPhone(page, "cluster-recovered");
});
