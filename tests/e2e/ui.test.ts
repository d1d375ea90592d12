import { execFileSync } from 'node:child_process';
import { readdirSync, readFileSync, statSync } from 'node:fs';
import { join } from 'node:path';
import { pathToFileURL } from 'node:url';
import { gzipSync } from 'node:zlib';
import type { Browser, Page } from 'playwright-core';
import { afterAll, afterEach, beforeAll, describe, expect, it, onTestFinished } from 'vitest';
import { newestKubectl } from '../rig/kubectl.ts';
import { root } from '../rig/paths.ts';
import { has } from '../rig/process.ts';
import { rewritingApi } from '../rig/servers/rewriting-api.ts';
import {
  axeViolations,
  hasChromium,
  launchChromium,
  openTab,
  show,
  sidewaysScrollers,
  type Ui,
} from '../rig/ui/browser.ts';
import { CANARY, HOSTILE, Scene } from '../rig/ui/scene.ts';

const kubectl = newestKubectl();
const SHOWN = HOSTILE.replace('\u001b', '\ufffd').replace('\u202e', '\ufffd');
const canLoop = process.getuid?.() === 0 && has('mkfs.ext4') && has('losetup');

it('ships at most 150 kB of gzipped script and styles', () => {
  const folder = join(root, 'dist', 'ui');
  const sizes = readdirSync(folder).map((name) => gzipSync(readFileSync(join(folder, name))).length);
  expect(sizes.reduce((a, b) => a + b)).toBeLessThan(150_000);
});

// One tab stays open through all tests, and is never reloaded.
describe.skipIf(kubectl === undefined || !hasChromium)('perdure ui in Chromium', () => {
  let scene: Scene;
  let ui: Ui;
  let browser: Browser;
  let page: Page;
  let problems: string[];
  let loads = 0;
  const rowOf = (name: string) => page.locator('tr', { has: page.getByRole('link', { name: `shop/${name}` }) });
  const cause = (reason: string) => page.locator(`.finding [data-reason="${reason}"]`).first().waitFor();
  const fix = (command: string) => page.locator('.fix code', { hasText: command }).first().innerText();
  const home = () => page.getByRole('link', { name: 'StatefulSets', exact: true }).click();

  /** Saves the view, and checks that it and the file show `text`. Resolves with the file's tab. */
  async function expectAsText(tab: Page, text: string): Promise<Page> {
    await tab.locator('main').getByText(text).filter({ visible: true }).first().waitFor();
    const [download] = await Promise.all([tab.waitForEvent('download'), tab.getByText('Save page').click()]);
    const file = join(scene.perdure.dataDir, download.suggestedFilename());
    await download.saveAs(file);
    const saved = await browser.newPage();
    onTestFinished(() => saved.close());
    await saved.goto(pathToFileURL(file).href);
    for (const each of [tab, saved]) {
      expect(await each.locator('main').innerText()).toContain(text);
      expect(await each.locator('body :is(img, script, style, [onerror])').count()).toBe(0);
    }
    expect(readFileSync(file, 'utf8')).not.toMatch(/[^\P{Cc}\n]|\u202e|<script|href=/u);
    return saved;
  }

  /** A second `perdure ui`, which sees the cluster's JSON with these replacements. */
  async function tabOnMock(replacements: Readonly<Record<string, string>>) {
    const rewrite = (line: string) =>
      Object.entries(replacements).reduce((text, [from, to]) => text.replaceAll(from, to), line);
    const other = scene.startUi('--kubeconfig', await rewritingApi(scene.perdure, rewrite), '--no-exec');
    const tab = await openTab(browser, other);
    onTestFinished(async () => {
      await tab.page.close();
      await other.stop();
    });
    return tab;
  }

  beforeAll(async () => {
    scene = new Scene(kubectl!);
    [browser] = await Promise.all([launchChromium(), scene.up()]);
    ui = scene.startUi();
    ({ page, problems } = await openTab(browser, ui));
    page.on('load', () => loads++);
    await page.getByText('No StatefulSets yet').waitFor();
    await scene.populate();
    for (const name of ['orders', 'web']) await rowOf(name).getByText('healthy').waitFor();
    await rowOf('queue').getByText('warning').waitFor();
    await rowOf('orders').getByText('orders-0').waitFor();
    await Promise.all([scene.addHostile(), scene.backUp(), canLoop && scene.fillVolume()]);
  }, 600_000);
  afterEach(() => expect({ problems, loads }).toEqual({ problems: [], loads: 0 }));
  afterAll(async () => {
    await browser?.close();
    await ui?.stop();
    await scene?.perdure.remove();
  });

  it('wipes the code from the address, sets no cookie, and shows nothing to a browser without a code', async () => {
    expect(new URL(page.url()).hash).toBe('');
    expect(await page.context().cookies()).toEqual([]);
    const stranger = await browser.newPage();
    await stranger.goto(page.url());
    await stranger.getByText('This browser is not signed in').waitFor();
    expect(await stranger.content()).not.toContain('orders');
    await stranger.close();
  });

  it('loads and stays live in more windows than the browser has connections', async () => {
    const other = await openTab(browser, ui);
    const context = other.page.context();
    onTestFinished(() => context.close());
    for (let count = 1; count < 8; count++) await (await context.newPage()).goto('/');
    const last = context.pages().at(-1)!;
    await last.getByRole('link', { name: 'shop/orders' }).waitFor();
    await last.waitForResponse(/\/api\/view/);
    expect(await last.locator('.connection').innerText()).toContain('live');
  });

  it('shows a stuck rollout, with its cause and fix one click away', async () => {
    await scene.breakRollout();
    await rowOf('web').getByText('blocked').waitFor();
    await rowOf('web').getByRole('link').click();
    await cause('ImagePullFailed');
    expect(await fix('rollout undo')).toContain(`kubectl --kubeconfig ${scene.perdure.kubeconfig} -n shop`);
    await page.locator('[data-lane="web-2"]').getByTitle('web-2: rev 2').first().waitFor();
  });

  it('shows a failover, with the state of the old leader and a fix one click away', async () => {
    await home();
    await scene.failOver();
    await rowOf('orders').getByText('orders-1 replaced orders-0').waitFor();
    await rowOf('orders').getByRole('link').click();
    await page.locator('.notice', { hasText: 'orders-1 replaced orders-0' }).waitFor();
    for (const name of ['orders-0', 'orders-1']) await page.locator(`[data-lane="${name}"] .leader`).first().waitFor();
    await page.locator('.finding', { hasText: 'readiness probe' }).first().waitFor();
    expect(await fix('orders-0')).toMatch(/^kubectl /);
  });

  it.skipIf(!canLoop)('shows a full volume, with its cause and fix one click away', async () => {
    await home();
    await rowOf('uploads').locator('[data-reason="VolumeFull"]').waitFor();
    await rowOf('uploads').getByText('100%').waitFor();
    await rowOf('uploads').getByRole('link').click();
    await cause('VolumeFull');
    expect(await fix('perdure resize sts/uploads')).toContain('32Mi');
  });

  it('shows a blocked drain, with its cause and fix one click away', async () => {
    await home();
    await scene.drain();
    await page.getByRole('link', { name: 'Node node-3 is cordoned, and its drain is blocked' }).click();
    await cause('DrainBlocked');
    expect(await fix('patch pdb queue')).toContain('maxUnavailable');
  });

  it('starts a simulation from a node, with and without the DataPolicy, by keyboard', async () => {
    const press = (name: string) => page.getByRole('link', { name, exact: true }).first().press('Enter');
    await show(page, '/sets/shop/orders/topology');
    await press('node-1');
    await page.getByRole('table', { name: 'What is lost' }).getByText('shop/orders').waitFor();
    await press('loss');
    await page.getByText('Without DataPolicies').waitFor();
    expect(await page.getByRole('img', { name: 'Simulated timeline of shop/orders' }).count()).toBe(2);
    await auditView('what-if');
  });

  it('returns to where the user was after Back', async () => {
    const viewport = page.viewportSize()!;
    await page.setViewportSize({ width: viewport.width, height: 200 });
    onTestFinished(() => page.setViewportSize(viewport));
    await show(page, '/sets/shop/orders/members');
    const link = page.locator('main a.name').last();
    await link.scrollIntoViewIfNeeded();
    const position = await page.evaluate('scrollY');
    expect(position).toBeGreaterThan(0);
    await link.click();
    await page.locator('.loading').waitFor({ state: 'detached' });
    await page.goBack();
    await link.waitFor();
    await page.waitForFunction((wanted) => scrollY === wanted, position);
  });

  it('selects a period by dragging, and keeps it in the address', async () => {
    await show(page, '/sets/shop/web');
    await page.getByRole('table', { name: 'Events', exact: true }).waitFor();
    await page.getByRole('link', { name: '24 h' }).click();
    await page
      .locator('.axis')
      .getByText(/^\d\d:00$/)
      .first()
      .waitFor();
    const { x, y } = (await page.locator('.plot').first().boundingBox())!;
    await page.mouse.move(x + 20, y + 10);
    await page.mouse.down();
    await page.mouse.move(x + 200, y + 10);
    await page.mouse.up();
    await page.getByText('None is known in this period').waitFor();
    expect([...new URL(page.url()).searchParams.keys()]).toEqual(['from', 'to']);
  });

  async function auditView(name: string): Promise<void> {
    await page.emulateMedia({ colorScheme: 'light' });
    expect(await axeViolations(page), `${name}, light`).toEqual([]);
    await page.setViewportSize({ width: 390, height: 800 });
    await page.emulateMedia({ colorScheme: 'dark' });
    expect(await axeViolations(page), `${name}, dark and narrow`).toEqual([]);
    expect(await sidewaysScrollers(page), name).toEqual([]);
    await page.setViewportSize({ width: 1280, height: 800 });
    expect(await page.content(), name).not.toContain(CANARY);
  }

  it.each([
    ['/', 'StatefulSets'],
    ['/sets/shop/orders', 'Causes and fixes'],
    ['/sets/shop/orders/members', 'May stop'],
    ['/sets/shop/odd/members/odd-0', 'onerror'],
    ['/sets/shop/web/rollout', 'Other members are healthy'],
    ['/topology?zone=a', 'If zone a is lost'],
    ['/sets/shop/web/why', 'Evidence'],
    ['/sets/shop/orders/checks', 'Risks'],
    ['/sets/shop/orders/backups', 'Restores and tests'],
    ['/backups', 'Restore test'],
    ['/sets/shop/absent', 'There is no StatefulSet'],
  ])('has no axe violation in %s, and fits 390 px', async (address, text) => {
    await show(page, address);
    await page.locator('main').getByText(text).filter({ visible: true }).first().waitFor();
    await auditView(address);
  });

  it.each([
    '',
    '/members',
    '/members/odd-0',
    '/rollout',
    '/backups',
  ])('shows what the cluster wrote as text in /sets/shop/odd%s, live and saved', async (path) => {
    await show(page, `/sets/shop/odd${path}`);
    if (path === '/members/odd-0') await page.locator('.log').getByText(SHOWN).first().waitFor();
    const saved = await expectAsText(page, SHOWN);
    if (path === '') expect(await axeViolations(saved)).toEqual([]);
  });

  it('shows names and labels that an API server should have refused as text, live and saved', async () => {
    await scene.breakRollout();
    await show(page, '/sets/shop/web');
    await cause('ImagePullFailed');
    await scene.drain();
    const suffix = JSON.stringify(HOSTILE).slice(1, -1);
    const mock = await tabOnMock({
      '"queue': `"queue${suffix}`,
      '"node-': `"node${suffix}-`,
      '"data-orders': `"data${suffix}-orders`,
      '"name":"data"': `"name":"data${suffix}"`,
      '"name":"app"': `"name":"app${suffix}"`,
      'kubernetes.io/zone":"': `kubernetes.io/zone":"zone${suffix}`,
    });
    for (const [address, name] of [
      ['/', 'queue'],
      ['/', 'node'],
      ['/topology', 'zone'],
      ['/topology', 'queue'],
      ['/checks', 'queue'],
      ['/sets/shop/orders', 'node'],
      ['/sets/shop/orders/members', 'node'],
      ['/sets/shop/orders/topology', 'data'],
      ['/sets/shop/web/why', 'app'],
    ]) {
      await show(mock.page, address!);
      for (const folded of await mock.page.locator('details').all())
        await folded.evaluate((each) => (each.open = true));
      await expectAsText(mock.page, name + SHOWN);
    }
    expect(mock.problems).toEqual([]);
  });

  it('never calls a set with two leaders healthy', async () => {
    const { page: tab } = await tabOnMock({ '"role":"follower"': '"role":"leader"' });
    await show(tab, '/sets/shop/orders');
    await tab.locator('.notice', { hasText: 'each report being the leader' }).waitFor();
    expect(await tab.locator('.heading', { has: tab.locator('h1') }).innerText()).toContain('blocked');
  });

  it.skipIf(!has('redis-server'))('shows the role that a member reports through exec', async () => {
    await scene.addRedis();
    await show(page, '/sets/shop/cache/members');
    await page.locator('tr', { hasText: 'cache-0' }).getByText('leader').waitFor();
  });

  it('copies commands that a shell reads as they were meant', async () => {
    await page.context().grantPermissions(['clipboard-read', 'clipboard-write']);
    await show(page, '/sets/shop/odd/backups');
    await page.getByRole('button', { name: 'Copy' }).click();
    await page.getByRole('button', { name: 'Copied' }).waitFor();
    const command = await page.evaluate(() => navigator.clipboard.readText());
    const path = execFileSync('sh', ['-c', `perdure() { printf %s "$2"; }; ${command}`], { encoding: 'utf8' });
    expect(path).toBe(`/it's $(id) ${SHOWN}`);
  });

  it('recovers by itself after the API server is killed and started again', async () => {
    await home();
    await scene.perdure.kill();
    await page.getByText('Cannot reach').waitFor();
    expect(await page.locator('.stale .sets').count()).toBe(1);
    await scene.up();
    await scene.kube.ok(['scale', 'sts/queue', '--replicas=0']);
    await rowOf('queue').getByText('scaled to 0').waitFor();
    await page.locator('.connection', { hasText: 'live' }).waitFor();
  });

  it('keeps the history in a private file, for its next run', async () => {
    const { history } = await ui.link();
    await ui.stop();
    await page.getByText('perdure ui does not respond').waitFor();
    expect(statSync(history!).mode & 0o777).toBe(0o600);
    expect(readFileSync(history!, 'utf8')).not.toContain(CANARY);
    ui = scene.startUi('--no-exec');
    const { page: next } = await openTab(browser, ui);
    await show(next, '/sets/shop/orders');
    await next.locator('[data-lane="orders-0"] .leader').first().waitFor();
  });
});
