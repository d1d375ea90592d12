# shellcheck shell=bash
# MongoDB, Kafka and their writer, from the same releases as the trials in tests/databases. They are large, so `up` leaves them out.

# Packs a directory as /opt/NAME.
opt_layer() { tar -C "$2" --exclude=./include --transform "s,^\.,opt/$1,S" --mode=a+rX -cf "$3" .; } # NAME DIRECTORY FILE

# Calls a function in tests/rig/images that installs a release, and packs the release.
release_layer() { # NAME MODULE FUNCTION ARGUMENT... FILE
  local program
  program=$(cd "$CHECKOUT" && node --input-type=module -e '
    const [path, name, ...args] = process.argv.slice(1);
    const { module } = await (await import("vite")).runnerImport("./tests/rig/images/" + path);
    console.log(module[name](...args));' "${@:2:$#-2}")
  [ -x "$program" ] || fail "cannot install $1"
  opt_layer "$1" "$(dirname "$(dirname "$program")")" "${!#}"
}

drivers_layer() { # FILE
  mkdir -p "$STATE/drivers"
  npm install --silent --ignore-scripts --prefix "$STATE/drivers" mongodb@6.22.0 kafkajs@2.2.4
  opt_layer writer "$STATE/drivers" "$1"
}

push_database_images() {
  local base=$LAYERS/base.tar writers=$CHECKOUT/tests/rig/writers
  cached "$LAYERS/mongodb-8.0.23.tar" release_layer mongodb releases.ts fromConda mongodb=8.0.23 mongod
  cached "$LAYERS/mongosh-2.12.0.tar" release_layer mongosh releases.ts fromNpm mongosh@2.12.0 mongosh
  push_image library/mongo:8.0.23 \
    '{"Env":["'"$IMAGE_PATH"':/opt/mongodb/bin:/opt/mongosh/bin","MONGOSH_FORCE_DISABLE_TELEMETRY_FOR_TESTING=1"]}' \
    "$base" "$LAYERS"/{node-22,mongodb-8.0.23,mongosh-2.12.0}.tar

  cached "$LAYERS/openjdk-17.tar" conda_layer openjdk=17
  cached "$LAYERS/kafka-4.1.2.tar" release_layer kafka kafka/release.ts kafkaRelease 4.1.2
  push_image apache/kafka:4.1.2 \
    '{"Env":["'"$IMAGE_PATH"':/opt/kafka/bin","KAFKA_JVM_PERFORMANCE_OPTS=-XX:+UseSerialGC -XX:TieredStopAtLevel=1"],"User":"1000","Entrypoint":["entrypoint.sh"]}' \
    "$base" "$LAYERS"/{openjdk-17,kafka-4.1.2}.tar

  cached "$LAYERS/drivers.tar" drivers_layer
  tar -C "$writers" --mtime=@0 --transform 's,^,opt/writer/,' -cf "$STATE/writer.tar" trial-writer.mjs clients/{mongodb,kafka}.mjs
  push_image example/writer:1 '{"Env":["'"$IMAGE_PATH"'"],"WorkingDir":"/opt/writer","Entrypoint":["node","trial-writer.mjs"]}' \
    "$base" "$LAYERS"/{node-22,drivers}.tar "$STATE/writer.tar"
}

# What tests/backups/standby.test.ts runs, beside PostgreSQL.
push_mysql_images() {
  cached "$CACHE/debian/mariadb-backup" debian_layer "mariadb-server mariadb-backup"
  cached "$LAYERS/mariadb-backup.tar" tar_of "$CACHE/debian/mariadb-backup"
  push_image library/mariadb:10.11 '{"Env":["'"$IMAGE_PATH"'"]}' "$LAYERS"/{base,mariadb-backup}.tar
  cached "$LAYERS/mysql-server-8.0.33.tar" conda_layer mysql-server=8.0.33
  cached "$LAYERS/mysql-client-8.0.33.tar" conda_layer mysql-client=8.0.33
  push_image library/mysql:8.0.33 '{"Env":["'"$IMAGE_PATH"'"]}' "$LAYERS"/{base,mysql-client-8.0.33,mysql-server-8.0.33}.tar
}

locale_layer() { # FILE
  mkdir -p "$STATE/locale/usr/lib/locale"
  localedef -i en_US -f UTF-8 "$STATE/locale/usr/lib/locale/en_US.utf8"
  tar -C "$STATE/locale" --mode=a+rX -cf "$1" usr/lib/locale
}

# What the public PostgreSQL chart runs (tests/charts/README.md). Its settings need the locale.
push_chart_image() {
  cached "$LAYERS/postgresql-18.6.tar" conda_layer postgresql=18.6
  cached "$LAYERS/locale.tar" locale_layer
  push_image library/postgres:18.6 \
    '{"Env":["'"$IMAGE_PATH"'"],"StopSignal":"SIGINT","Entrypoint":["docker-entrypoint.sh"],"Cmd":["postgres"]}' \
    "$LAYERS"/{base,postgresql-18.6,locale}.tar "$STATE/postgres.tar"
}
