// Has the storage engine write and sync a checkpoint, and reads from its counters that it did.
const status = () => admin.runCommand({ serverStatus: 1 });
const before = status();
if (before.storageEngine.persistent === false) row('skipped', 'its storage engine keeps the data in memory');
else {
  admin.runCommand({ fsync: 1 });
  const [earlier, later] = [before, status()].map(({ wiredTiger }) => wiredTiger.connection);
  if (['total write I/Os', 'total fsync I/Os'].every((name) => Number(later[name]) > Number(earlier[name])))
    row('detail', 'WiredTiger wrote and synced a checkpoint');
}
