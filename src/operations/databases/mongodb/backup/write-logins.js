// Gives the users of the restored files the logins in the file that write-logins.sh names. MongoDB cannot lock a user.
const [others, ...lines] = require('node:fs').readFileSync(env.logins, 'utf8').split('\n');
const given = lines
  .filter((line) => line.startsWith('account'))
  .map((line) => EJSON.parse(Buffer.from(line.split('\t')[5], 'hex').toString(), { relaxed: false }));
const users = open(LOCAL).admin.getCollection('system.users');
for (const user of given) {
  const saved = users.findOne({ _id: user._id });
  users.replaceOne({ _id: user._id }, { ...user, roles: (saved ?? user).roles }, { upsert: true });
}
if (others === 'lock') users.deleteMany({ _id: { $nin: given.map(({ _id }) => _id) } });
