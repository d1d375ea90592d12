// Intercepts the requests of an operation in a simulated cluster, to disturb or kill it.

export const isWrite = (verb: string, args) =>
  ['create', 'createSub', 'update', 'patch', 'delete'].includes(verb) &&
  !args.at(-1)?.dryRun &&
  !args[0].resource.endsWith('reviews') &&
  args[3]?.[1]?.path !== '/data/updatedAt';

/** A context in which `around` makes each request. */
export const intercepted = (around) => (context) => ({
  ...context,
  client: Object.fromEntries(
    Object.entries(context.client).map(([verb, call]) => [verb, (...args) => around(() => call(...args), verb, args)]),
  ),
});

/** The operation, killed after this many writes. Resolves with false if it ends before that. */
export const killed = (count: number, operation) => (request, context) =>
  new Promise((resolve, reject) => {
    let made = 0;
    const dying = intercepted(async (call, verb, args) => {
      if (made >= count) return new Promise(() => {});
      if (!isWrite(verb, args) || ++made < count) return call();
      await call().catch(() => {});
      resolve(true);
      return new Promise(() => {});
    });
    operation(request, dying(context)).then(
      () => resolve(false),
      (error) => (error.message === 'planted' ? resolve(false) : reject(error)),
    );
  });

/** A context in which a listed pod has always just restarted after its third crash. */
export const crashLooping = (name: string) => (context) =>
  intercepted(async (call, verb, [{ resource }]) => {
    if (verb !== 'list' || resource !== 'pods') return call();
    const pods = structuredClone(await call());
    const running = { startedAt: new Date(context.clock.now()).toISOString() };
    for (const each of pods.items.find(({ metadata }) => metadata.name === name)?.status.containerStatuses ?? [])
      Object.assign(each, { restartCount: 3, state: { running } });
    return pods;
  })(context);

/** Kill tables strike at every write, unless CI shortens them. */
export const STRIDE = Number(process.env.PERDURE_KILL_STRIDE ?? 1);
