// Prints the row of each user, which ends in its whole document. The catalog is read directly, to get every mechanism.
const hex = (text) => Buffer.from(text).toString('hex');
for (const user of admin.getCollection('system.users').find().toArray()) {
  const [login, whole] = [[user.credentials, user.authenticationRestrictions ?? []], user].map((each) =>
    hex(EJSON.stringify(each, null, 0, { relaxed: false })),
  );
  row('account', hex(user.user), `00${hex(user.db)}`, 1, login, whole);
}
