// Runs the Commands (client.ts) of the request in order, and stops at the first that fails.
for (const { host, command, thenWaitMs = 0 } of EJSON.parse(env.PERDURE_REQUEST)) {
  open(host).admin.runCommand(command);
  sleep(thenWaitMs);
}
