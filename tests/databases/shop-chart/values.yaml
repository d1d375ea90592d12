image: postgres:15
# By name. A server with `primary` is a standby of that server.
servers:
  db: { database: shop }
# By name. They only sleep.
deployments:
  app: { image: "debian:12" }
