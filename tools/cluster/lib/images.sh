# shellcheck shell=bash
# Substitutes for the public images, assembled from Debian and conda-forge packages.

LAYERS=$CACHE/layers
IMAGE_PATH=PATH=/usr/local/bin:/opt/conda/bin:/usr/sbin:/usr/bin

tar_of() { tar -C "$1" --exclude='./dev/*' -cf "$2" .; } # DIRECTORY FILE

conda_layer() { # PACKAGE FILE
  local tree=$STATE/layer
  mkdir -p "$tree/opt"
  conda_environment /opt/conda "$1" "$tree/opt/conda"
  rm -rf "$tree"/opt/conda/{include,conda-meta,share/{doc,man,terminfo},lib/terminfo,lib/*.a}
  chmod -R a+rX "$tree"
  tar_of "$tree" "$2"
  rm -rf "$tree"
}

restic_layer() { # FILE
  local tree=$STATE/layer
  mkdir -p "$tree/opt"
  conda_environment /opt/conda restic=0.18.1 "$tree/opt/conda"
  install -D "$tree/opt/conda/bin/restic" "$tree/usr/bin/restic"
  tar -C "$tree" -cf "$1" usr/bin/restic
  rm -rf "$tree"
}

pause_layer() { # FILE
  gcc -static -Os -o "$STATE/pause" "$TOOLS/images/pause.c"
  tar -C "$STATE" -cf "$1" pause
}

# The account 999, its directories and the entry point, as the public images have them. Small, so never cached.
account_layer() { # USER FILE DIRECTORY...
  local user=$1 file=$2 tree=$STATE/layer directory
  mkdir -p "$tree/etc"
  { cat "$CACHE/debian/base/etc/passwd"; echo "$user:x:999:999::/$3:/bin/sh"; } >"$tree/etc/passwd"
  { cat "$CACHE/debian/base/etc/group"; echo "$user:x:999:"; } >"$tree/etc/group"
  for directory in "${@:3}"; do install -d -o 999 -g 999 "$tree/$directory"; done
  install -D "$TOOLS/images/$user-entrypoint.sh" "$tree/usr/local/bin/docker-entrypoint.sh"
  tar -C "$tree" --mtime=@0 --sort=name -cf "$file" .
  rm -rf "$tree"
}

push_images() {
  local base=$LAYERS/base.tar version
  cached "$base" tar_of "$CACHE/debian/base"
  cached "$LAYERS/pause.tar" pause_layer
  push_image bed/pause:1 '{"Entrypoint":["/pause"],"User":"65535"}' "$LAYERS/pause.tar"
  push_image library/debian:12 '{"Env":["'$IMAGE_PATH'"]}' "$base"
  push_image library/debian:12-slim '{"Env":["'$IMAGE_PATH'"]}' "$base"
  cached "$LAYERS/restic.tar" restic_layer
  push_image restic/restic:0.18.1 '{"Env":["'$IMAGE_PATH'"],"Entrypoint":["restic"]}' "$base" "$LAYERS/restic.tar"
  cached "$LAYERS/minio.tar" conda_layer minio-server
  push_image example/minio:1 '{"Env":["'$IMAGE_PATH'"]}' "$base" "$LAYERS/minio.tar"
  push_image library/busybox:latest '{"Env":["'$IMAGE_PATH'"]}' "$base"

  cached "$LAYERS/node-22.tar" conda_layer nodejs=22
  for version in 22-slim latest; do
    push_image "library/node:$version" '{"Env":["'$IMAGE_PATH'"],"Cmd":["node"]}' "$base" "$LAYERS/node-22.tar"
  done

  cached "$CACHE/debian/gosu" debian_layer gosu
  cached "$LAYERS/gosu.tar" tar_of "$CACHE/debian/gosu"

  account_layer redis "$STATE/redis.tar" data
  for version in 7.2.8 7.4.0; do
    cached "$LAYERS/redis-$version.tar" conda_layer "redis-server=$version"
    push_image "library/redis:$version" \
      '{"Env":["'$IMAGE_PATH'"],"WorkingDir":"/data","Entrypoint":["docker-entrypoint.sh"],"Cmd":["redis-server"]}' \
      "$base" "$LAYERS/gosu.tar" "$LAYERS/redis-$version.tar" "$STATE/redis.tar"
  done

  cached "$CACHE/debian/mariadb" debian_layer mariadb-server
  cached "$LAYERS/mariadb.tar" tar_of "$CACHE/debian/mariadb"
  push_image example/mariadb:10 '{"Env":["'$IMAGE_PATH'"]}' "$base" "$LAYERS/mariadb.tar"

  account_layer postgres "$STATE/postgres.tar" var/lib/postgresql var/lib/postgresql/data run/postgresql
  cached "$CACHE/debian/patroni" debian_layer "patroni python3-kubernetes"
  cached "$LAYERS/patroni.tar" tar_of "$CACHE/debian/patroni"
  for version in 15.17 15.18; do
    cached "$LAYERS/postgresql-$version.tar" conda_layer "postgresql=$version"
    push_image "example/patroni:$version" '{"Env":["'$IMAGE_PATH'"],"Entrypoint":["patroni"]}' \
      "$base" "$LAYERS/patroni.tar" "$LAYERS/postgresql-$version.tar" "$STATE/postgres.tar"
  done
  cached "$LAYERS/postgresql-17.6.tar" conda_layer postgresql=17.6
  for version in 15.18 17.6; do
    push_image "library/postgres:${version%.*}" \
      '{"Env":["'$IMAGE_PATH'","PGDATA=/var/lib/postgresql/data"],"StopSignal":"SIGINT","Entrypoint":["docker-entrypoint.sh"],"Cmd":["postgres"]}' \
      "$base" "$LAYERS/gosu.tar" "$LAYERS/postgresql-$version.tar" "$STATE/postgres.tar"
  done
}
