# Creates jobs from the suspended CronJobs. Each gets a new name, so that the result of an earlier job is never taken for its own.

run=$(openssl rand -hex 4)
job_count=0
status_advice="see its output above, and after an unknown option, use the runbook of the image's version"

json_list() { printf '%s\n' "$@" | sed 's/["\\]/\\&/g; s/.*/"&"/' | paste -s -d , -; }

check_job_started() {
  local state phase reason
  local reasons='{.status.conditions[?(@.reason=="Unschedulable")].message}{.status.containerStatuses[*].state.waiting.reason}'
  state=$(field "{range .items[*]}{.metadata.name} {.status.phase} $reasons{end}" pods -l "job-name=$1")
  read -r job_pod phase reason <<<"$state"
  [ "${phase:-Pending}" != Pending ] || obstacle="the job $1${2:+ on the volume $2} has not started${reason:+: $reason}"
  if [[ $2 == data-* ]]; then
    remedy="if that volume is lost, use 'discard ${2#data-} --force' while the pods are stopped"
  fi
}

check_job_exited() {
  job_phase=$(field '{.status.phase}' pod "$job_pod")
  [ "$job_phase" != Running ] || obstacle="$job_pod is still running"
}

# start_job TEMPLATE CLAIM CONTAINER_FIELDS POD_FIELDS starts a job with the claim, if any, at /volume, and sets job_pod.
# The fields are JSON, each with a trailing comma.
start_job() {
  local claim=$2 container=$3 pod=$4 name patch labels='"metadata": {"labels": {"doozer/run": "'$run'"}}'
  job_count=$((job_count + 1))
  name=$prefix$1-$run-$job_count
  if [ -n "$claim" ]; then
    container+='"volumeMounts": [{"name": "volume", "mountPath": "/volume"}],'
    pod+='"volumes": [{"name": "volume", "persistentVolumeClaim": {"claimName": "'$claim'"}}],'
  fi
  pod+=$inherited_fields'"containers": [{'$container' "name": "job"}]'
  patch='{'$labels', "spec": {"backoffLimit": 0, "template": {'$labels', "spec": {'$pod'}}}}'
  kube create job "$name" "--from=cronjob/$prefix$1" --dry-run=client -o json |
    kube patch --local -f - -p "$patch" -o json | kube create -f - >/dev/null
  wait_for check_job_started "$name" "$claim"
}

# Prints the output of the last job, and sets job_phase once it has exited.
await_job() {
  kube logs "$job_pod" --follow || say "the job's output is incomplete"
  wait_for check_job_exited
}

# follow_job MESSAGE prints the output of the last job, and fails with the message unless the job succeeds.
follow_job() {
  await_job
  [ "$job_phase" = Succeeded ] || fail "$1"
}

# start_program CLAIM COMMAND... starts doozer or doozerd.
start_program() { start_job maintenance "$1" "\"command\": [$(json_list "${@:2}")]," ''; }

# start_beside POD TEMPLATE CONTAINER_FIELDS starts a job on the volume of a storage pod, which should not be running.
start_beside() {
  local node placement=
  # Only pods on one machine can share a ReadWriteOnce volume.
  node=$(field '{.spec.nodeName}' pod "$1")
  [ -z "$node" ] || placement='"nodeName": "'$node'",'
  start_job "$2" "data-$1" "$3" "$placement"
}

open_volume() { start_beside "$1" files ''; }

# on_volume SCRIPT runs a script in the root of the volume that was opened last.
on_volume() { kube exec "$job_pod" -- sh -ec "$1"; }

# A second pod must not mount a running pod's volume: some storage drivers refuse that, and with SELinux, the running pod can lose
# its access. This determines whether a container can be added to the pod instead.
can_start_inside() {
  local phase
  phase=$(field '{.status.phase}' pod "$1") || exit
  [ "$phase" = Running ] || return 1
  if ! kube auth can-i update pods --subresource=ephemeralcontainers --quiet; then
    say "WARNING: you may not update pods/ephemeralcontainers, so a second pod mounts the volume, which can disturb $1"
    return 1
  fi
}

# check_container POD STATES waits for one of the states, and sets container_state.
check_container() {
  container_state=$(field '{.status.ephemeralContainerStatuses[?(@.name=="'"$container_name"'")].state}' pod "$1")
  [[ $container_state =~ \"($2)\": ]] || obstacle="the container $container_name of $1 is not $2: $container_state"
}

# start_inside POD TEMPLATE COMMAND... adds an ephemeral container with the volume at /volume to a pod, and sets container_name.
start_inside() {
  local pod=$1 template='.spec.jobTemplate.spec.template.spec.containers[0]' image context container patch
  container_name=$2-$run
  image=$(field "{$template.image}" cronjob "$prefix$2")
  context=$(field "{$template.securityContext}" cronjob "$prefix$2")
  container='"name": "'$container_name'", "image": "'$image'", "securityContext": '${context:-null}', "workingDir": "/volume",'
  container+='"command": ['$(json_list "${@:3}")'], "volumeMounts": [{"name": "data", "mountPath": "/volume"}]'
  patch='{"metadata": {"resourceVersion": null}, "spec": {"ephemeralContainers": [{'$container'}]}}'
  kube get pod "$pod" -o json | kube patch --local -f - -p "$patch" -o json |
    kube replace --raw "/api/v1/namespaces/$namespace/pods/$pod/ephemeralcontainers" -f - >/dev/null
  wait_for check_container "$pod" 'running|terminated'
}

delete_own_jobs() {
  [ "$job_count" -gt 0 ] || return 0
  kube delete jobs -l "doozer/run=$run" --wait=false >/dev/null
}

# A killed script leaves its jobs behind, and one of them could still write to a volume, or keep it from another pod.
delete_all_jobs() {
  kube delete jobs -l doozer/run --wait=false >/dev/null
  wait_for check_gone doozer/run
}

# run_status OPTION... leaves the result in job_phase, because Bash ignores every failure inside a function that 'if' calls.
run_status() {
  start_program '' doozer status "$@"
  await_job
}

command_status() {
  run_status "$@"
  [ "$job_phase" = Succeeded ] || fail "'doozer status' has failed; $status_advice"
}

command_copy() {
  start_job copy '' "\"args\": [$(json_list copy "$@")]," ''
  # The stream of the log can break long before a large copy ends.
  timeout=86400
  follow_job "the copy has failed; see its report above"
}
