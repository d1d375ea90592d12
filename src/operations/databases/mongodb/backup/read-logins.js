// Prints the rows of each user and role. The catalog is read directly, to get every mechanism.
const hex = (text) => Buffer.from(text).toString('hex');
const encoded = (value) => hex(EJSON.stringify(value, null, 0, { relaxed: false }));

function printPrivileges(name, { _id, roles, privileges = [] }) {
  row('object', hex(_id));
  for (const { role, db } of roles) row('privilege', hex(name), hex(`${db}.${role}`), hex(_id));
  for (const { resource, actions } of privileges)
    for (const action of actions) row('privilege', hex(name), `${encoded(resource)}/${action}`, hex(_id));
}

for (const user of admin.getCollection('system.users').find().toArray()) {
  const login = [user.credentials, user.authenticationRestrictions ?? []];
  row('account', hex(user.user), `00${hex(user.db)}`, 1, encoded(login), encoded(user));
  printPrivileges(user.user, user);
}
for (const role of admin.getCollection('system.roles').find().toArray()) {
  row('role', encoded(role));
  printPrivileges(role.role, role);
}
