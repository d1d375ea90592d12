// The start of every mongosh script. login.sh sets the variables.
const env = process.env;
const LOCAL = `127.0.0.1:${env.PERDURE_PORT}`;
const emit = (text) => print(`perdure:${text}`);
// Runs a command that returns at once, unless it has to wait for a lock.
const promptly = (database, command) =>
  database.runCommand({ ...command, maxTimeMS: 1000 * Number(env.PERDURE_LOCK_SECONDS) });

// Logs in to a shard with the key file that the members use among themselves, and returns whether that succeeded. A key
// file holds one key or a YAML list of keys, and the server ignores white space in a key.
function logInWithKey(admin, hello) {
  if (!env.PERDURE_KEY_FILE || hello.configsvr || hello.arbiterOnly || hello.msg === 'isdbgrid') return false;
  try {
    const keys = require('node:fs').readFileSync(env.PERDURE_KEY_FILE, 'utf8');
    admin.getSiblingDB('local').auth('__system', /[^-]+/.exec(keys.replace(/#.*|[\s"']/g, ''))[0]);
    return true;
  } catch {
    return false;
  }
}

// Returns the admin database, the answer to hello, and the error of a failed login. A failed login is not fatal,
// because the server may not require a login.
function open(address, moreOptions = {}) {
  const options = {
    directConnection: true,
    appName: 'perdure',
    serverSelectionTimeoutMS: 2000,
    connectTimeoutMS: 2000,
    ...moreOptions,
  };
  if (env.PERDURE_TLS === 'true') {
    // Skip the host name check, because members are reached by IP address, which their certificates do not include.
    options[env.PERDURE_TLS_INSECURE === 'true' ? 'tlsInsecure' : 'tlsAllowInvalidHostnames'] = true;
    options.tls = true;
    if (env.PERDURE_TLS_CA) options.tlsCAFile = env.PERDURE_TLS_CA;
    if (env.PERDURE_TLS_CERT) options.tlsCertificateKeyFile = env.PERDURE_TLS_CERT;
  }
  const query = Object.entries(options).map(([name, value]) => `${name}=${encodeURIComponent(value)}`);
  const admin = new Mongo(`mongodb://${address}/?${query.join('&')}`).getDB('admin');
  const hello = admin.runCommand({ hello: 1 });
  if (!env.PERDURE_PASSWORD) return { admin, hello, usesKey: logInWithKey(admin, hello) };
  try {
    if (!hello.arbiterOnly) admin.auth(env.PERDURE_USERNAME, env.PERDURE_PASSWORD);
    return { admin, hello };
  } catch (error) {
    return logInWithKey(admin, hello) ? { admin, hello, usesKey: true } : { admin, hello, loginError: error.message };
  }
}
