# Applies Kustomize files, and restarts pods.

program_field='{.metadata.annotations.doozer/program}'

# planned JSONPATH DIRECTORY prints a field of the StatefulSet in the files.
planned() { kube create -k "$2" -l doozer/role=storage --dry-run=client -o "jsonpath=$1"; }

# adopt DIRECTORY NAME REPLICAS gives a StatefulSet from before this script the jobs and labels that the other commands need. It
# starts and stops no pod, because the deployment may be unhealthy, or stopped on empty volumes.
adopt() {
  local files=$1 name=$2 count=$3 role routing deployment found annotations command
  role=$(field '{.metadata.labels.doozer/role}' statefulset "$name")
  [ -z "$role" ] || return 0
  # The sample's component for repairs ran doozerd in the place of the application, and did not mark the StatefulSet.
  command=$(field '{.spec.template.spec.containers[0].command[0]}' statefulset "$name")
  kube apply -k "$files" -l 'doozer/role notin (storage, routing)'
  routing=$(kube create -k "$files" --dry-run=client -o 'jsonpath={.metadata.labels.doozer/role} {.metadata.name}{"\n"}' |
    sed -n 's/^routing //p')
  for deployment in $routing; do
    found=$(field '{.spec.replicas}' deployment "$deployment")
    [ -n "$found" ] || continue
    kube label --overwrite deployment "$deployment" doozer/role=routing
    if [ "$count $found" = '0 0' ] && [ "$command" != doozerd ]; then
      annotate deployment "$deployment" doozer/replicas=1
    fi
  done
  annotations='doozer/directory={.metadata.annotations.doozer/directory} doozer/prefix={.metadata.annotations.doozer/prefix}'
  [ "$count" -gt 0 ] || annotations+=' doozer/replicas={.spec.replicas}'
  annotations=$(planned "$annotations" "$files")
  [ "$command" != doozerd ] || annotations+=' doozer/program=doozerd'
  # shellcheck disable=SC2086 # Each word is one annotation.
  annotate statefulset "$name" $annotations
  kube label statefulset "$name" doozer/role=storage
  say "the other commands now work with this deployment; if its pods are unhealthy, interrupt this one, and repair them first"
}

# The files set the number of pods, so they would also start a cluster whose volumes are being exchanged.
apply_files() {
  local name state count strategy program next
  name=$(planned '{.metadata.name}' "$1")
  state=$(field "{.spec.replicas} {.spec.updateStrategy.type}" statefulset "$name")
  if [ -n "$state" ]; then
    read -r count strategy <<<"$state"
    adopt "$1" "$name" "$count"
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
