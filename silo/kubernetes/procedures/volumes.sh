# Releases dead machines, and checks, replaces and enlarges the data volumes.

# Prints the name of each storage pod that has a volume, whether or not the pod exists.
list_volumes() {
  field '{range .items[?(@.spec.volumeName)]}{.metadata.name}{"\n"}{end}' pvc -l "$selector" | sed 's/^data-//'
}

require_volume() {
  local volumes
  volumes=$(list_volumes)
  grep -qxF -- "$1" <<<"$volumes" || fail "'$1' has no data volume; these pods have one: ${volumes//$'\n'/ }"
}

# require_mounted fails if a pod that should run shows no sign that it has mounted its volume. A kubelet mounts the volumes before
# it pulls an image, configures a container or runs an init container.
require_mounted() {
  local volumes pod state
  local signs='{.status.phase} {.status.containerStatuses[*].state.waiting.reason} {.status.initContainerStatuses[*].state}'
  volumes=$(list_volumes)
  for pod in $volumes; do
    [ "${pod##*-}" -lt "$replicas" ] || continue
    state=$(field "$signs" pod "$pod")
    [[ $state =~ [Rr]unning|terminated|CrashLoop|Image|Error ]] || fail "nothing has changed, because $pod has not mounted its" \
      "volume; wait until it runs. If the volume is lost, first use 'replace $pod', or 'discard' without a quorum"
  done
}

# require_mountable mounts each volume that no pod uses.
require_mountable() {
  local volumes pod
  volumes=$(list_volumes)
  for pod in $volumes; do
    [ "${pod##*-}" -ge "$replicas" ] || continue
    open_volume "$pod"
    on_volume 'touch .' || fail "the volume of $pod is not writable; if it is lost, use 'stop' and 'discard $pod --force'"
  done
  delete_all_jobs
}

require_quorum() {
  # A new volume can be the remedy for a full store.
  run_status --allow-full
  [ "$job_phase" = Succeeded ] ||
    fail "nothing has changed, because 'doozer status' has not confirmed a quorum; $status_advice"
}

require_no_quorum() {
  local ready
  ready=$(ready_pods)
  [ -z "$ready" ] || fail "nothing has changed, because these pods are ready: ${ready//$'\n'/ }. If 'status' shows a quorum," \
    "use 'replace' for a lost volume. Otherwise, repeat this in a minute"
}

# The volume outlives its claim, in case the operator has named the wrong pod.
release_claim() {
  local volume created=
  volume=$(field '{.spec.volumeName}' pvc "data-$1")
  if [ -n "$volume" ]; then
    created=$(field '{.metadata.creationTimestamp}' pv "$volume")
  fi
  # A repeated command also releases the volume that its first run created, so only the time identifies the original.
  if [ -n "$created" ]; then
    kube patch pv "$volume" -p '{"spec": {"persistentVolumeReclaimPolicy": "Retain"}}' >/dev/null
    say "the volume of $1 that was created at $created remains as the PersistentVolume $volume"
  fi
  kube delete pvc "data-$1" --ignore-not-found "${@:2}"
}

command_machine_gone() {
  if is_machine_ready "$1"; then
    fail "Kubernetes reports $1 as ready, so nothing has changed; check the name, or repeat this a minute after the failure"
  fi
  kube taint node "$1" node.kubernetes.io/out-of-service=nodeshutdown:NoExecute --overwrite
  kube delete pods "--field-selector=spec.nodeName=$1" --force --ignore-not-found
}

command_replace() {
  local pod=$1 option=${2:-} ready other others=0
  [ "${option:---force}" = --force ] || usage
  require_pod_name "$pod"
  kube get pod "$pod" >/dev/null
  require_machines "$pod"
  ready=$(ready_pods)
  for other in $ready; do
    if [ "$other" != "$pod" ]; then
      others=$((others + 1))
    elif [ -z "$option" ]; then
      fail "$pod is ready, so nothing has changed; to replace its working volume, add --force"
    fi
  done
  [ "$others" -gt $((replicas / 2)) ] || fail "nothing has changed, because the other ready pods are not a majority; start" \
    "them, or follow \"Recover from the loss of a majority\""
  # Kubernetes notices a dead machine only after a while, so the cluster must confirm its quorum.
  require_quorum
  delete_all_jobs
  release_claim "$pod" --wait=false
  kube delete pod "$pod" --ignore-not-found "--timeout=${timeout}s"
  wait_until_healthy
}

# Prints the machines that are ready, and that the node affinity of a pod's volume admits.
machines_for_volume() {
  local volume terms term
  # shellcheck disable=SC2016 # These are the template's variables.
  local values='{{range $index, $value := .values}}{{if $index}},{{end}}{{$value}}{{end}}'
  local labels='{{range .matchExpressions}}{{if eq .operator "In"}}{{.key}} in ('$values'),{{end}}{{end}}'
  local state='{.status.conditions[?(@.type=="Ready")].status}'
  volume=$(field '{.spec.volumeName}' pvc "data-$1") || exit
  terms=$(kube get pv "$volume" -o "go-template={{range .spec.nodeAffinity.required.nodeSelectorTerms}}$labels;{{end}}") || exit
  # A volume without an affinity has one empty term, which selects every machine.
  while read -r -d ';' term; do
    field '{range .items[*]}{.metadata.name} '"$state"'{"\n"}{end}' nodes -l "${term%,}" | sed -n 's/ True$//p' || exit
  done <<<"${terms:-;}"
}

# A pod is also Pending while its intact volume moves, or while no machine has room. Only the lack of a machine shows a loss. The
# claim records that for a repeated command, when the pods are stopped.
require_lost() {
  local pod=$1 option=$2 phase claim machines
  require_pod_name "$pod"
  phase=$(field '{.status.phase}' pod "$pod")
  [ "$phase" != Running ] || fail "nothing has changed, because $pod can still mount its volume; name only Pending pods"
  claim=$(field '{.status.phase}{.metadata.annotations.doozer/lost}' pvc "data-$pod")
  if [ "$claim" = Bound ] && [ -z "$option" ]; then
    [ "$phase" = Pending ] || fail "nothing has changed, because $pod is stopped, and its volume may still have data; if it is" \
      "lost, use 'discard $pod --force'"
    machines=$(machines_for_volume "$pod")
    [ -z "$machines" ] || fail "nothing has changed, because the volume of $pod may still have data, and the machine" \
      "${machines%%$'\n'*} could mount it; if you know that it is lost, use 'discard $pod --force'"
  fi
}

# All pods stop first, because pods on empty volumes could bootstrap an empty cluster.
command_discard() {
  local pod volumes option=
  # The option confirms a single pod, so that it cannot cover a mistyped second one.
  if [ $# -eq 2 ] && [ "$2" = --force ]; then
    option=--force
    set -- "$1"
  fi
  require_machines -l "$selector"
  require_no_quorum
  for pod in "$@"; do
    require_lost "$pod" "$option"
  done
  volumes=$(list_volumes)
  for pod in "$@"; do
    if grep -qxF "$pod" <<<"$volumes"; then
      annotate pvc "data-$pod" doozer/lost=true
    fi
  done
  command_stop
  abandon_progress
  for pod in "$@"; do
    release_claim "$pod" "--timeout=${timeout}s"
  done
  say "all pods are stopped; continue with 'recover' if a volume has survived, or with 'restore' to return to a backup"
}

command_volume() {
  require_volume "$1"
  if can_start_inside "$1"; then
    # An ephemeral container cannot be deleted. This one exits after an hour, and does not delay the stop of its pod.
    start_inside "$1" files sh -c 'trap exit TERM; sleep 3600 & wait'
    kube exec "$1" -c "$container_name" -- "${@:2}"
  else
    open_volume "$1"
    kube exec "$job_pod" -- "${@:2}"
  fi
}

command_delete_damaged_copy() {
  local deletion=(doozerd delete-damaged-copy -d "/volume/$directory" "${@:2}")
  local failure="the copy was not deleted; see the error above"
  require_volume "$1"
  if can_start_inside "$1"; then
    start_inside "$1" maintenance "${deletion[@]}"
    wait_for check_container "$1" terminated
    kube logs "$1" -c "$container_name"
    [[ $container_state == *'"exitCode":0'* ]] || fail "$failure"
  else
    start_beside "$1" maintenance "\"command\": [$(json_list "${deletion[@]}")],"
    follow_job "$failure"
  fi
}

command_grow() {
  local volumes pod changed
  local patch='[{"op": "replace", "path": "/spec/volumeClaimTemplates/0/spec/resources/requests/storage", "value": "'$1'"}]'
  volumes=$(list_volumes)
  [ -n "$volumes" ] || fail "no pod has a volume yet; see 'kubectl -n $namespace describe pvc'"
  for pod in $volumes; do
    kube patch pvc "data-$pod" -p '{"spec": {"resources": {"requests": {"storage": "'"$1"'"}}}}'
  done

  # The template is immutable, so the StatefulSet is created again. It adopts the running pods.
  changed=$(kube get "$storage" -o json | kube patch --local -f - --type json -p "$patch" -o json)
  advice=" If the StatefulSet is missing, its pods still run; create it with 'install'."
  trap '' INT HUP
  kube replace --force --cascade=orphan -f - <<<"$changed"
  kube get pvc -l "$selector"
  say "$1 is requested; a volume has grown once 'kubectl -n $namespace get pvc' shows that CAPACITY"
}
