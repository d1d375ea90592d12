#!/bin/sh
# Creates a ServiceAccount and token, then runs Prometheus in the foreground on http://127.0.0.1:9090.
# Needs kubectl pointed at the cluster, and prometheus. Arguments are passed to prometheus.
set -eu
cd "$(dirname "$0")"
kubectl apply -f access.yaml
secret() { kubectl -n monitoring get secret prometheus -o "go-template={{with .data}}{{with index . \"$1\"}}{{. | base64decode}}{{end}}{{end}}"; }
until [ -n "$(secret token)" ]; do sleep 1; done
umask 077
secret token > token
secret ca.crt > ca.crt
exec prometheus --config.file=prometheus.yml --storage.tsdb.path="${PROMETHEUS_DATA:-data}" --web.listen-address=127.0.0.1:9090 "$@"
