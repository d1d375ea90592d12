# shellcheck shell=bash
# etcd, API server, controller manager, scheduler, CoreDNS and the volume provisioner. All run in the hub.

kubectl() { in_hub "$PROGRAMS/kubectl" --kubeconfig "$STATE/admin.conf" --cache-dir "$STATE/kubectl-cache" "$@"; }

start_api_server() {
  local pki=$STATE/pki
  issue_certificate api /CN=api "IP:$HUB,IP:10.96.0.1,IP:127.0.0.1,DNS:kubernetes.default.svc"
  issue_certificate kubelet-client /O=system:masters/CN=kube-apiserver-kubelet-client
  start_in_hub etcd "$PROGRAMS/etcd" --data-dir "$STATE/etcd" --unsafe-no-fsync --log-level warn
  # Aggregator routing: the hub has no kube-proxy, so a webhook is called at its pod and not at its ClusterIP.
  start_in_hub apiserver "$PROGRAMS/kube-apiserver" \
    --etcd-servers http://127.0.0.1:2379 --advertise-address "$HUB" --service-cluster-ip-range 10.96.0.0/16 \
    --tls-cert-file "$pki/api.crt" --tls-private-key-file "$pki/api.key" --client-ca-file "$pki/ca.crt" \
    --authorization-mode Node,RBAC --enable-admission-plugins NodeRestriction --allow-privileged \
    --service-account-issuer https://kubernetes.default.svc \
    --service-account-key-file "$pki/service-accounts.key" --service-account-signing-key-file "$pki/service-accounts.key" \
    --kubelet-certificate-authority "$pki/ca.crt" --kubelet-preferred-address-types InternalIP \
    --kubelet-client-certificate "$pki/kubelet-client.crt" --kubelet-client-key "$pki/kubelet-client.key" \
    --enable-aggregator-routing
  wait_for kubectl get --raw /readyz
}

start_controllers() {
  local pki=$STATE/pki
  write_kubeconfig controller-manager /CN=system:kube-controller-manager
  write_kubeconfig scheduler /CN=system:kube-scheduler
  # The higher request rate shortens the deletion of a namespace, which lists every kind.
  start_in_hub controller-manager "$PROGRAMS/kube-controller-manager" \
    --kubeconfig "$STATE/controller-manager.conf" --leader-elect=false --secure-port 0 --kube-api-qps 100 \
    --use-service-account-credentials --service-account-private-key-file "$pki/service-accounts.key" \
    --root-ca-file "$pki/ca.crt" --cluster-signing-cert-file "$pki/ca.crt" --cluster-signing-key-file "$pki/ca.key" \
    --flex-volume-plugin-dir "$STATE/flex-volumes"
  start_in_hub scheduler "$PROGRAMS/kube-scheduler" --kubeconfig "$STATE/scheduler.conf" --leader-elect=false --secure-port 0
}

# No forwarder: a name outside the cluster does not exist.
start_dns() {
  cat >"$STATE/Corefile" <<END
cluster.local in-addr.arpa {
  bind $HUB
  errors
  kubernetes cluster.local in-addr.arpa {
    kubeconfig $STATE/admin.conf bed
    pods insecure
  }
}
. {
  bind $HUB
  template ANY ANY {
    rcode NXDOMAIN
  }
}
END
  start_in_hub coredns "$PROGRAMS/coredns" -conf "$STATE/Corefile"
}

start_control_plane() {
  create_ca
  write_kubeconfig admin /O=system:masters/CN=admin
  write_kubeconfig kube-proxy /CN=system:kube-proxy
  start_api_server
  start_controllers
  start_dns
  start_in_hub provisioner node "$TOOLS/provisioner.mjs" "$STATE" "$HUB"
  kubectl apply -f "$TOOLS/storage-classes.yaml" >/dev/null
}
