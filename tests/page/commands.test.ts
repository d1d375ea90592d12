// Runs each kind of command that the page offers, as it is copied, in a shell that knows no cluster. tests/fixes runs the
// fixes of `why`, which the page shows too.
import { execFile } from 'node:child_process';
import { mkdirSync, readFileSync, symlinkSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import type { Browser, Page } from 'playwright-core';
import { afterAll, beforeAll, describe, expect, it, onTestFinished } from 'vitest';
import { PERDURE_BIN } from '../rig/cli.ts';
import { newestKubectl } from '../rig/kubectl.ts';
import { root } from '../rig/paths.ts';
import { hasChromium, launchChromium, openTab, show, Ui } from '../rig/ui/browser.ts';
import { Scene } from '../rig/ui/scene.ts';
import { until } from '../rig/waiting.ts';

const kubectl = newestKubectl();

describe.skipIf(kubectl === undefined || !hasChromium)('the commands of perdure ui', () => {
  let scene: Scene;
  let ui: Ui;
  let browser: Browser;
  let page: Page;
  let home: string;
  const offered = (text: string | RegExp, tab = page) =>
    tab.locator('main :is(.command code, pre)', { hasText: text }).first().innerText();
  const sh = (command: string) =>
    new Promise<{ status: unknown; output: string }>((resolve) => {
      const env = { HOME: home, PATH: `${home}:${process.env.PATH}`, npm_config_prefix: home };
      execFile('sh', ['-ec', command], { env, cwd: home }, (error, stdout, stderr) =>
        resolve({ status: error?.code ?? 0, output: stdout + stderr }),
      );
    });
  const succeeds = async (command: string) =>
    expect(await sh(command), command).toEqual({ status: 0, output: expect.any(String) });
  const field = (object: string, path: string) => scene.kube.ok(['get', object, '-o', `jsonpath={${path}}`]);

  beforeAll(async () => {
    scene = new Scene(kubectl!);
    [browser] = await Promise.all([launchChromium(), scene.up()]);
    home = join(scene.perdure.dataDir, 'home');
    mkdirSync(join(home, 'lib/node_modules'), { recursive: true });
    symlinkSync(root, join(home, 'lib/node_modules/perdure'));
    writeFileSync(join(home, 'perdure'), `#!/bin/sh\nexec '${PERDURE_BIN}' "$@"`, { mode: 0o755 });
    ui = scene.startUi();
    ({ page } = await openTab(browser, ui));
  });
  afterAll(async () => {
    await browser?.close();
    await ui?.stop();
    await scene?.perdure.remove();
  });

  it('applies the example of an empty cluster', async () => {
    await succeeds(await offered('apply -f'));
    await page.getByRole('link', { name: 'default/web' }).waitFor();
    await scene.populate();
    for (const name of ['orders', 'web'])
      await scene.kube.ok(['wait', '--for=jsonpath={.status.readyReplicas}=3', `sts/${name}`, '--timeout=5m']);
  });

  it('names the filter in a saved page', async () => {
    await show(page, '/?namespace=shop&search=ord');
    const [download] = await Promise.all([page.waitForEvent('download'), page.getByText('Save page').click()]);
    expect(download.suggestedFilename()).toBe('perdure-namespace-shop-search-ord.html');
    expect(readFileSync(await download.path(), 'utf8')).toContain('Filtered by namespace "shop" and search "ord"');
  });

  it('takes a backup, and tests it', async () => {
    await show(page, '/sets/shop/orders/backups');
    await succeeds((await offered('perdure backup')).replace('STORE', 'store'));
    await succeeds(await offered('--test'));
  });

  it('offers a user who may read little the commands that still work', async () => {
    const { kube, perdure } = scene;
    await kube.ok(['create', 'serviceaccount', 'guest']);
    await kube.ok(['create', 'role', 'guest', '--verb=get,list,watch', '--resource=statefulsets,pods']);
    await kube.ok(['create', 'rolebinding', 'guest', '--role=guest', '--serviceaccount=shop:guest']);
    const config = JSON.parse(await kube.ok(['config', 'view', '--raw', '--minify', '-o', 'json']));
    config.users[0].user = { token: (await kube.ok(['create', 'token', 'guest'])).trim() };
    const kubeconfig = join(home, 'guest');
    writeFileSync(kubeconfig, JSON.stringify(config));
    for (const [namespace, path, text] of [
      ['default', '/', 'auth can-i'],
      ['shop', '/backups', 'backup list'],
    ]) {
      const guest = new Ui(
        PERDURE_BIN,
        ['--kubeconfig', kubeconfig, '-n', namespace],
        join(perdure.dataDir, namespace),
      );
      onTestFinished(() => guest.stop());
      const { page: tab } = await openTab(browser, guest);
      await show(tab, path);
      await succeeds((await offered(text, tab)).replace('STORE', 'store'));
    }
  });

  it("tests the backup of a schedule's claim", async () => {
    await scene.perdure.command(['protect', 'sts/orders', '-n', 'shop', '--store', 'pvc:backups', '--yes']);
    await succeeds(await offered(/restore '?pvc:backups@shop/));
  });

  it("simulates each of its examples, and gives the terminal's command", async () => {
    await show(page, '/what-if?namespace=shop');
    const words = { NODE: 'node-1', ZONE: 'a', POD: 'web-0', NAME: 'web', IMAGE: 'busybox:1.37' };
    for (const example of await page.locator('.scenario code').allInnerTexts()) {
      const scenario = example.replace(/[A-Z]+/g, (word) => words[word]);
      await show(page, `/what-if?${new URLSearchParams({ namespace: 'shop', scenario })}`);
      await page.getByText(`Simulated: ${scenario}.`).waitFor();
    }
    expect((await sh(await offered('perdure simulate'))).output).toContain('At the end');
  });

  it('gives a fix from What if to the cluster that was simulated', async () => {
    await show(page, '/what-if?namespace=shop&scenario=drain+node-3');
    await succeeds(
      await offered('uncordon').then((text) => text.split('\n').find((line) => line.includes('uncordon'))),
    );
  });

  it('rolls back to the revision that it names, after two bad ones', async () => {
    const good = await field('sts/web', '.status.currentRevision');
    for (const tag of ['2.0', '3.0']) {
      const before = await field('sts/web', '.status.updateRevision');
      await scene.kube.ok(['set', 'image', 'sts/web', `app=example/web:${tag}`]);
      await until('it is observed', async () => (await field('sts/web', '.status.updateRevision')) !== before);
      await scene.kube.ok(['delete', 'pod', 'web-2', '--ignore-not-found']);
    }
    await show(page, '/sets/shop/web/why');
    await succeeds(await offered('rollout undo'));
    await until('the first revision is back', async () => (await field('sts/web', '.status.updateRevision')) === good);
  });

  it('overrides a held rollout', async () => {
    await scene.kube.ok([
      'patch',
      'datapolicy',
      'orders',
      '--type=merge',
      '-p',
      '{"spec":{"rollout":{"requireBackupSeconds":1}}}',
    ]);
    const uid = await field('pod/orders-2', '.metadata.uid');
    await scene.kube.ok(['set', 'image', 'sts/orders', 'app=example/ledger-store:2.9.0']);
    await show(page, '/sets/shop/orders/rollout');
    await succeeds(await offered('let-go'));
    await until('it is updated', async () => (await field('pod/orders-2', '.metadata.uid').catch(() => uid)) !== uid);
  });
});
