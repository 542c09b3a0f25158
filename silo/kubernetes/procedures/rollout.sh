# Applies Kustomize files, and restarts pods.

program_field='{.metadata.annotations.doozer/program}'

# planned JSONPATH DIRECTORY prints a field of the StatefulSet in the files.
planned() { kube create -k "$2" -l doozer/role=storage --dry-run=client -o "jsonpath=$1"; }

# The files set the number of pods, so they would also start a cluster whose volumes are being exchanged.
apply_files() {
  local name state count strategy program next
  name=$(planned '{.metadata.name}' "$1")
  state=$(field "{.spec.replicas} {.spec.updateStrategy.type}" statefulset "$name")
  if [ -n "$state" ]; then
    read -r count strategy <<<"$state"
    # The checks below need the StatefulSet's label and annotations, so this refuses one that lacks them.
    find_deployment
    program=$(field "$program_field" statefulset "$name")
    next=$(planned "$program_field" "$1")
    [ "$program" = "$next" ] || fail "these files exchange the application and doozerd, which needs a full stop; use 'switch'"
    [ "$count" -gt 0 ] || fail "the pods are stopped; finish the procedure that stopped them, or use 'start' or 'restore'"
    # A rolling update stops a pod although another one is down.
    [ "$strategy" = OnDelete ] || kube rollout status statefulset "$name" "--timeout=${timeout}s"
  fi
  kube apply -k "$1" --dry-run=server >/dev/null
  kube apply -k "$1"
  find_deployment
}

command_install() {
  local secret found
  secret=$(planned "$secret_field" "$1")
  found=$(field '{.metadata.name}' namespace "$namespace")
  [ -n "$found" ] || kube create namespace "$namespace"
  [ -z "$secret" ] || create_secret "$secret"
  apply_files "$1"
  wait_for_routing
  wait_until_healthy
}

command_roll_out() {
  local strategy
  apply_files "$1"
  strategy=$(field '{.spec.updateStrategy.type}' "$storage")
  if [ "$strategy" = OnDelete ]; then
    restart_all
  else
    kube rollout status "$storage" "--timeout=${timeout}s"
  fi
  wait_for_routing
  wait_until_healthy
}

restart_pod() {
  wait_until_healthy
  kube delete pod "$1" "--timeout=${timeout}s"
}

restart_all() {
  local ordinal
  for ((ordinal = replicas - 1; ordinal >= 0; ordinal--)); do
    restart_pod "${storage#*/}-$ordinal"
  done
}

command_restart() {
  local pod
  [ $# -gt 0 ] || restart_all
  for pod in "$@"; do
    require_pod_name "$pod"
    restart_pod "$pod"
  done
  wait_until_healthy
}

command_switch() {
  local program next
  kube apply -k "$1" --dry-run=server >/dev/null
  require_startable
  program=$(field "$program_field" "$storage")
  next=$(planned "$program_field" "$1")
  if [ "$program" != "$next" ]; then
    require_mounted
    command_stop
  fi
  kube apply -k "$1"
  start_pods
}
