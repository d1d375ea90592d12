// In each trouble of PostgreSQL, the page's simulated drain of each member is compared with that member's real eviction.
import { join } from 'node:path';
import type { Browser, Page } from 'playwright-core';
import { afterAll, beforeAll, describe, it } from 'vitest';
import type { HttpClient } from '../../src/client/http.ts';
import { STORAGE_CLASSES } from '../../src/client/resources.ts';
import { PERDURE_BIN } from '../rig/cli.ts';
import { type Cluster, imagesFile, kubectl, startCluster } from '../rig/cluster.ts';
import { connect } from '../rig/database.ts';
import { hasChromium, launchChromium, openTab, show, Ui } from '../rig/ui/browser.ts';
import { until } from '../rig/waiting.ts';
import { postgresql } from '../troubles/databases/postgresql.ts';
import { storageClassOf } from '../troubles/manifests.ts';
import { Stage } from '../troubles/stage.ts';
import { TROUBLES } from '../troubles/troubles.ts';

const canRun = kubectl && process.getuid() === 0 && hasChromium && !postgresql.install().includes(null);

async function simulated(page: Page, stage: Stage, member: string): Promise<string> {
  const { namespace } = stage.kube;
  const scenario = `drain ${(await stage.pod(member)).spec.nodeName}`;
  await show(page, `/what-if?${new URLSearchParams({ namespace, scenario })}`);
  await page.getByText(`Simulated: ${scenario}.`).waitFor();
  const report = page.locator('.side-by-side > section').first();
  if ((await report.locator('.badge').first().innerText()).includes('outcome unknown')) return 'unknown';
  const text = await report.innerText();
  if (text.includes(`${namespace}/${member} was not evicted`)) return 'refused';
  return new RegExp(`evicted: .*${member}`).test(text) ? 'evicted' : text;
}

const outcomeOf = (causes: readonly string[]): string => (causes.length === 0 ? 'evicted' : 'refused');

describe.skipIf(!canRun)('What if agrees with a real eviction, or says that it does not know', () => {
  const table = {};
  let cluster: Cluster;
  let api: HttpClient;
  let browser: Browser;
  beforeAll(async () => {
    cluster = await startCluster({ images: imagesFile('page', []) });
    api = await connect(cluster);
    await api.create(STORAGE_CLASSES, storageClassOf(cluster, true));
    browser = await launchChromium();
  });
  afterAll(async () => {
    console.table(table);
    await browser?.close();
    await cluster?.remove();
  });

  for (const row of ['healthy', ...Object.keys(TROUBLES)])
    it.concurrent(row, async ({ expect, onTestFinished }) => {
      const stage = new Stage(cluster, api, postgresql);
      const ui = new Ui(
        PERDURE_BIN,
        ['--data-dir', cluster.dataDir, '-n', stage.kube.namespace],
        join(cluster.dataDir, row),
      );
      onTestFinished(() => ui.stop().then(() => stage.remove()), 300_000);
      await stage.install();
      if (row === 'empty-leader') await until('the policy knows the data', async () => (await stage.status()).history);
      if (row !== 'healthy') await postgresql.troubles[row](stage, await stage.cast());
      const { page } = await openTab(browser, ui);
      const seen = [];
      for (const member of stage.members) {
        const said = await simulated(page, stage, member);
        seen.push({ member, said, real: outcomeOf(await stage.evict(member, { dryRun: ['All'] })) });
      }
      await page.context().close();
      // A real eviction ends the state, so only one of those that pass is more than a dry run.
      const passing = seen.findLast(({ real }) => real === 'evicted');
      for (const each of [...seen.filter(({ real }) => real === 'refused'), ...(passing ? [passing] : [])])
        each.real = outcomeOf(await stage.evict(each.member));
      table[row] = Object.fromEntries(seen.map(({ member, said, real }) => [member, `${said} / ${real}`]));
      console.log(row, JSON.stringify(table[row]));
      const isExcused = ({ said }) => said === 'unknown' && row !== 'healthy';
      expect(seen.filter((each) => each.said !== each.real && !isExcused(each))).toEqual([]);
    });
});
