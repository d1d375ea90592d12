// Gives the restored files the users and roles in the file that write-logins.sh names. MongoDB cannot lock a user.
const [others, ...lines] = require('node:fs').readFileSync(env.logins, 'utf8').split('\n');
const { admin } = open(LOCAL);

function replace(collection, kind) {
  const given = lines
    .filter((line) => line.startsWith(`${kind}\t`))
    .map((line) => EJSON.parse(Buffer.from(line.split('\t').at(-1), 'hex').toString(), { relaxed: false }));
  for (const document of given) {
    // A reinstalled database says nothing about the privileges in the backup.
    const saved = others === 'lock' ? null : collection.findOne({ _id: document._id });
    if (saved !== null && kind === 'role') continue;
    collection.replaceOne({ _id: document._id }, { ...document, roles: (saved ?? document).roles }, { upsert: true });
  }
  if (others === 'lock') collection.deleteMany({ _id: { $nin: given.map(({ _id }) => _id) } });
}

replace(admin.getCollection('system.roles'), 'role');
replace(admin.getCollection('system.users'), 'account');
