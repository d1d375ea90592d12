// Turns the restored pods into a new, empty cluster. Each function can be repeated.

async function within(seconds, attempt) {
  for (const end = Date.now() + seconds * 1000; ; await pause(500))
    try {
      return await attempt();
    } catch (error) {
      if (Date.now() > end) throw error;
    }
}

// Returns a connection that is logged in, and creates the user if necessary. MongoDB lets a client on localhost create
// the first user without a login.
async function withFirstUser(server) {
  if (server.isLoggedIn) return server;
  await server.run({ createUser: env.PERDURE_USERNAME, pwd: env.PERDURE_PASSWORD, roles: ['root'], ...MAJORITY });
  return connect();
}

// Initiates a replica set from its first member, and returns the members' addresses as that member reports them.
async function initiate({ name, hosts, isConfig, needsUser }) {
  const server = await within(60, () => connect());
  const [, domain = 'cluster.local'] = /^search.* svc\.(\S+)/m.exec(fs.readFileSync('/etc/resolv.conf', 'utf8')) ?? [];
  // A replica set can have at most seven voters.
  const members = hosts.map((host, _id) => ({
    _id,
    host: `${host}.${domain}:${env.PERDURE_PORT}`,
    ...(_id >= 7 && { votes: 0, priority: 0 }),
  }));
  const hello = await within(60, async () => {
    const answer = await server.run({ hello: 1 });
    if (!answer.setName)
      await server.run({ replSetInitiate: { _id: name, members, ...(isConfig && { configsvr: true }) } });
    if (!answer.primary || (answer.primary === answer.me && !answer.isWritablePrimary))
      throw new Error(`${name} has no primary`);
    return answer;
  });
  if (needsUser && hello.isWritablePrimary) await withFirstUser(server);
  return { hosts: [...hello.hosts, ...(hello.passives ?? [])], primary: hello.primary };
}

// Adds the shards to the cluster through the router. `configServer` is the address of the restored config primary.
// Returns false without adding anything if the router uses other config servers, such as the source's.
async function addShards({ shards, configServer, sourceId, compatibility, logsIn }) {
  const first = await within(60, () => connect());
  const router = logsIn ? await withFirstUser(first) : first;
  const own = await connect(configServer, { readPreference: 'nearest' });
  const idOf = async ({ config }) => String((await config.collection('version').findOne()).clusterId);
  const id = await idOf(router);
  if (id === sourceId || id !== (await idOf(own))) return false;
  const { version } = (await own.run({ getParameter: 1, featureCompatibilityVersion: 1 })).featureCompatibilityVersion;
  for (const { name, address } of shards) await router.run({ addShard: address, name });
  const confirmation = Number.parseInt(version, 10) >= 7 ? { confirm: true } : {};
  if (version !== compatibility) await router.run({ setFeatureCompatibilityVersion: compatibility, ...confirmation });
  return true;
}
