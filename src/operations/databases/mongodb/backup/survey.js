const { parsed } = promptly(admin, { getCmdLineOpts: 1 });
if (parsed.sharding)
  throw new Error('cannot back up a part of a sharded cluster: it would not be consistent with the other parts');
row('data', 'dbpath', parsed.storage?.dbPath ?? '/data/db');
if (/^\//.test(parsed.config)) row('uses', 'configuration file', parsed.config);
for (const { name } of local.getCollectionInfos({}, { nameOnly: true }))
  if (!/^(oplog\.rs|startup_log|replset\..*|system\..*)$/.test(name))
    row('missing', `collection local.${name}`, 'a dump omits the database local');
if (!hello.setName)
  row(
    'inconsistent',
    'a single point in time',
    'a standalone server has no oplog, so writes during the copy may be saved in part',
  );
if (env.PERDURE_STAND_IN) row('stand-in');
row('state', EJSON.stringify(hello.setName ? oplogEnd(-1) : counters()));
