import { mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import type { Browser } from 'playwright-core';
import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import { parse } from 'yaml';
import { deleteNamespace, kubeconfig, newNamespace } from '../rig/bed/bed.ts';
import { PERDURE_BIN } from '../rig/cli.ts';
import type { Kube } from '../rig/kubectl.ts';
import { run } from '../rig/process.ts';
import { axeViolations, hasChromium, launchChromium, openTab, show, Ui } from '../rig/ui/browser.ts';

const NAMESPACE = 'ui';
const labels = { app: 'cache' };
const container = {
  name: 'redis',
  image: 'redis:7.2.8',
  command: ['redis-server', '--dir', '/data'],
  volumeMounts: [{ name: 'data', mountPath: '/data' }],
};
const SERVICE = {
  apiVersion: 'v1',
  kind: 'Service',
  metadata: { name: 'cache' },
  spec: { clusterIP: 'None', selector: labels, ports: [{ port: 6379 }] },
};
const CACHE = {
  apiVersion: 'apps/v1',
  kind: 'StatefulSet',
  metadata: { name: 'cache' },
  spec: {
    replicas: 2,
    serviceName: 'cache',
    selector: { matchLabels: labels },
    template: { metadata: { labels }, spec: { terminationGracePeriodSeconds: 1, containers: [container] } },
    volumeClaimTemplates: [
      {
        metadata: { name: 'data' },
        spec: { accessModes: ['ReadWriteOnce'], resources: { requests: { storage: '1Gi' } } },
      },
    ],
  },
};

describe.skipIf(!hasChromium)('perdure ui, for a user with the view role in one namespace', () => {
  const directory = mkdtempSync(join(tmpdir(), 'perdure-ui-'));
  let kube: Kube;
  let ui: Ui;
  let browser: Browser;
  let tab: Awaited<ReturnType<typeof openTab>>;
  const shows = (text: string | RegExp) =>
    tab.page.locator('main').getByText(text).filter({ visible: true }).first().waitFor({ timeout: 300_000 });

  beforeAll(async () => {
    kube = await newNamespace(NAMESPACE);
    await kube.apply(SERVICE, CACHE);
    await kube.ok(['create', 'serviceaccount', 'viewer']);
    await kube.ok(['create', 'rolebinding', 'viewer', '--clusterrole=view', `--serviceaccount=${NAMESPACE}:viewer`]);
    const [{ cluster }] = parse(readFileSync(kubeconfig, 'utf8')).clusters;
    const config = {
      clusters: [{ name: 'bed', cluster }],
      users: [{ name: 'viewer', user: { token: (await kube.ok(['create', 'token', 'viewer'])).trim() } }],
      contexts: [{ name: 'viewer', context: { cluster: 'bed', user: 'viewer', namespace: NAMESPACE } }],
      'current-context': 'viewer',
    };
    writeFileSync(join(directory, 'kubeconfig'), JSON.stringify(config));
    ui = new Ui(PERDURE_BIN, ['--kubeconfig', join(directory, 'kubeconfig')], directory);
    browser = await launchChromium();
    tab = await openTab(browser, ui);
  });
  afterAll(async () => {
    await browser?.close();
    await ui?.stop();
    rmSync(directory, { recursive: true });
    await deleteNamespace(NAMESPACE);
  });

  it('falls back to the namespace, names what is forbidden, and calls nothing healthy', async () => {
    await shows('2/2');
    await shows('no problem seen');
    await shows(/Cannot read .*persistentvolumes.*nodes.*forbidden/);
    expect(await tab.page.locator('.context').innerText()).toContain(`only ${NAMESPACE}`);
    expect(await tab.page.locator('main .good').count()).toBe(0);
  });

  it('shows every view, with what it cannot know marked as unknown', async () => {
    const views: readonly (readonly [string, string | RegExp])[] = [
      ['', 'Members over time'],
      ['/members', /cache-0 does not answer.*forbidden/i],
      ['/members/cache-0', /Ready to accept connections/],
      ['/rollout', 'Revision 1'],
      ['/topology', 'Zone unknown'],
      ['/why', 'This explanation may be incomplete'],
      ['/checks', /findings in 1 StatefulSet/],
      ['/backups', /Backup records cannot be read|No backup of this StatefulSet is recorded/],
      ['/what-if?scenario=delete-pod+cache-1', /you have no permission to list nodes/],
    ];
    for (const [path, text] of views) {
      await show(tab.page, `/sets/${NAMESPACE}/cache${path}`);
      await shows(text);
      expect(await axeViolations(tab.page), path).toEqual([]);
    }
  });

  it('shows a stuck rollout without a reload, and a fix that works one click away', async () => {
    const { page, problems } = tab;
    await show(page, '/');
    await kube.ok(['set', 'image', 'sts/cache', 'redis=redis:missing']);
    await page
      .locator('tr', { hasText: 'blocked' })
      .getByText(/cannot pull image/)
      .waitFor({ timeout: 300_000 });
    await page.getByRole('link', { name: `${NAMESPACE}/cache` }).click();
    const fix = page.locator('.fix', { hasText: 'rollout undo' }).first();
    await fix.waitFor();
    const undo = await fix.locator('code').allInnerTexts();
    await page.locator('[data-lane="cache-1"]').getByTitle('cache-1: rev 2').first().waitFor();
    // The viewer may not run the commands, so an administrator does.
    await run('sh', '-ec', undo.join('\n').replaceAll(join(directory, 'kubeconfig'), kubeconfig));
    // This page asks the members, which the viewer may not do.
    await shows(/the state of cache-0 and cache-1 is unknown/);
    await page.locator('.heading .badge', { hasText: 'warning' }).waitFor({ timeout: 300_000 });
    expect(problems).toEqual([]);
  });
});
