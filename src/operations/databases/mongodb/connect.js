// The start of every mongosh script. login.sh sets the variables.
const env = process.env;
const LOCAL = `127.0.0.1:${env.PERDURE_PORT}`;
const emit = (text) => print(`perdure:${text}`);

// Returns the admin database, the answer to hello, and the error of a failed login. A failed login is not fatal,
// because the server may not require a login.
function open(address) {
  const options = {
    directConnection: true,
    appName: 'perdure',
    serverSelectionTimeoutMS: 2000,
    connectTimeoutMS: 2000,
  };
  if (env.PERDURE_TLS === 'true') {
    // Members are reached by IP address, which their certificates do not name.
    options[env.PERDURE_TLS_INSECURE === 'true' ? 'tlsInsecure' : 'tlsAllowInvalidHostnames'] = true;
    options.tls = true;
    if (env.PERDURE_TLS_CA) options.tlsCAFile = env.PERDURE_TLS_CA;
    if (env.PERDURE_TLS_CERT) options.tlsCertificateKeyFile = env.PERDURE_TLS_CERT;
  }
  const query = Object.entries(options).map(([name, value]) => `${name}=${encodeURIComponent(value)}`);
  const admin = new Mongo(`mongodb://${address}/?${query.join('&')}`).getDB('admin');
  const hello = admin.runCommand({ hello: 1 });
  try {
    if (env.PERDURE_PASSWORD && !hello.arbiterOnly) admin.auth(env.PERDURE_USERNAME, env.PERDURE_PASSWORD);
    return { admin, hello };
  } catch (error) {
    return { admin, hello, loginError: error.message };
  }
}
