# Finds the deployment, and stops, starts and waits for its pods.

kube() { kubectl -n "$namespace" "$@"; }

# field JSONPATH OBJECT... prints a field, or nothing if the object does not exist. Assign the result before you test it, because
# only an assignment stops the script when the request fails.
field() { kube get "${@:2}" --ignore-not-found -o "jsonpath=$1"; }

annotate() { kube annotate --overwrite "$@" >/dev/null; }

selector_of() {
  # shellcheck disable=SC2016 # These are the template's variables.
  kube get "$1" -o 'go-template={{range $key, $value := .spec.selector.matchLabels}}{{$key}}={{$value}},{{end}}' | sed 's/,$//'
}

find_deployment() {
  local annotations='{.metadata.annotations.doozer/directory},{.metadata.annotations.doozer/prefix}' values name
  storage=$(kube get statefulsets -l doozer/role=storage -o name)
  [[ $storage =~ ^[a-z0-9./-]+$ ]] || fail "the namespace '$namespace' must have one StatefulSet with the label" \
    "doozer/role=storage; check the name"
  values=$(field "{.spec.replicas},{.spec.serviceName},$annotations" "$storage")
  IFS=, read -r replicas service directory prefix <<<"$values"
  [ -n "$directory" ] || fail "$storage lacks the annotation doozer/directory; apply the current files"
  selector=$(selector_of "$storage")

  # The jobs need the storage pods' registry, and must be able to run on the machines that have the volumes.
  inherited_fields=
  for name in imagePullSecrets tolerations; do
    values=$(field "{.spec.template.spec.$name}" "$storage")
    [ -z "$values" ] || inherited_fields+="\"$name\": $values,"
  done
}

require_pod_name() {
  [[ $1 =~ ^${storage#*/}-[0-9]+$ ]] || fail "'$1' is not a storage pod; use a name such as ${storage#*/}-0"
}

# wait_for CHECK ARGUMENT... repeats a check until it leaves 'obstacle' empty, and reports the obstacles that last. The check may
# set a 'remedy' for the timeout.
wait_for() {
  local started=$SECONDS obstacle reported='' remedy="see 'kubectl -n $namespace describe pods'"
  while true; do
    obstacle=
    "$@"
    [ -n "$obstacle" ] || return 0
    [ $((SECONDS - started)) -lt "$timeout" ] || fail "after $timeout s, $obstacle; $remedy"
    if [ "$obstacle" != "$reported" ] && [ $((SECONDS - started)) -ge 5 ]; then
      say "waiting: $obstacle"
      reported=$obstacle
    fi
    sleep 1
  done
}

# Prints the storage pods that are ready, and are not being deleted.
ready_pods() {
  local state='{.metadata.deletionTimestamp}{.status.conditions[?(@.type=="Ready")].status}'
  field '{range .items[*]}{.metadata.name} '"$state"'{"\n"}{end}' pods -l "$selector" | sed -n 's/ True$//p'
}

check_ready() {
  local ready number
  [ "$replicas" -gt 0 ] || fail "the pods are stopped; finish the procedure that stopped them, or use 'start'"
  ready=$(ready_pods)
  for ((number = 0; number < replicas; number++)); do
    grep -qx "${storage#*/}-$number" <<<"$ready" || obstacle="${storage#*/}-$number is not ready"
  done
}

check_gone() {
  local pods
  pods=$(field '{.items[*].metadata.name}' pods -l "$1")
  [ -z "$pods" ] || obstacle="these pods have not stopped: $pods"
}

# With five voters, --wait alone would allow a stop while one pod is still down. It would also allow one while a new pod is ready
# but has no name yet, because name servers cache their answers, usually for 5 to 30 s. The wait for all voters only warns at its
# limit, because a rollout may be the remedy for a voter that stays unreachable.
wait_until_healthy() {
  local limit=$((timeout < 90 ? timeout : 90))
  wait_for check_ready
  run_status --all-voters --timeout "${limit}s"
  if [ "$job_phase" != Succeeded ]; then
    wait_for check_ready
    # A usage error has the exit code of a timeout. An image that lacks --all-voters lacks --allow-full too, and fails here.
    command_status --wait --allow-full --timeout "${timeout}s"
    say "WARNING: a voter may still be unreachable, although all pods are ready; continuing, because the others tolerate a failure"
  fi
  # No volume of a healthy cluster is lost, although an interrupted 'discard' may have marked it.
  annotate pvc -l "$selector" doozer/lost-
}

is_machine_ready() {
  local ready
  ready=$(field '{.status.conditions[?(@.type=="Ready")].status}' node "$1") || exit
  [ "$ready" = True ]
}

# require_machines PODS... fails if one of the pods is on a machine that is down, where its deletion would never complete.
require_machines() {
  local nodes node
  nodes=$(field '{..spec.nodeName}' pods "$@")
  for node in $nodes; do
    is_machine_ready "$node" || fail "the machine $node is down, and its pods cannot stop; start it, or use 'machine-gone $node'"
  done
}

list_routing() { kube get deployments -l doozer/role=routing -o name; }

# Starting the pods again needs such a job, so a cluster that serves must not stop unless one can run.
require_file_jobs() {
  local ready
  ready=$(ready_pods)
  [ -n "$ready" ] || return 0
  start_job files '' '"workingDir": "/",' ''
  on_volume true
}

command_stop() {
  local routing workload pods count
  routing=$(list_routing)
  for workload in $routing $storage; do
    pods=$(selector_of "$workload")
    require_machines -l "$pods"
  done
  require_file_jobs
  advice=" The pods may be stopped. Repeat the command to continue. Until data is moved, 'start' returns to their data."
  for workload in $routing $storage; do
    count=$(field '{.spec.replicas}' "$workload")
    if [ "$count" -gt 0 ]; then
      annotate "$workload" "doozer/replicas=$count"
      kube scale "$workload" --replicas=0
    fi
    pods=$(selector_of "$workload")
    wait_for check_gone "$pods"
  done
  replicas=0
  delete_all_jobs
}

resume() {
  local count
  count=$(field '{.metadata.annotations.doozer/replicas}' "$1")
  [ -n "$count" ] || return 0
  kube scale "$1" "--replicas=$count"
  annotate "$1" doozer/replicas-
}

start_pods() {
  local routing workload
  advice=" Repeat the command to continue."
  delete_all_jobs
  resume "$storage"
  replicas=$(field '{.spec.replicas}' "$storage")
  [ "$replicas" -gt 0 ] || fail "the number of pods is unknown, because another command stopped them; use 'kubectl scale'"
  routing=$(list_routing)
  for workload in $routing; do
    resume "$workload"
  done
  wait_for_routing
  read_progress
  # The ID is checked first, so that no other failure leaves a wrong cluster running.
  if [ "$last_phase" = exchanged ]; then
    wait_for check_ready
    confirm_cluster
  fi
  wait_until_healthy
}

wait_for_routing() {
  local routing workload
  routing=$(list_routing)
  for workload in $routing; do
    kube rollout status "$workload" "--timeout=${timeout}s"
  done
}

command_start() {
  require_startable
  start_pods
}
