# A restore and a recovery both write a new data directory below "staging" on one volume, and only then move the old data aside.
# The annotation doozer/progress has the last completed phase (staged, exchanged or done) and the command, so that a repeated
# command continues instead of replacing the new data. Until it is done, doozer/cluster has the ID of the new cluster.

read_progress() {
  local progress
  progress=$(field '{.metadata.annotations.doozer/progress}' "$storage")
  read -r last_phase last_operation <<<"$progress"
}

# The volumes may hold two clusters from the phase "staged" on, so no pod may start until some exchange has finished.
abandon_progress() {
  read_progress
  case $last_phase in
    staged | abandoned) annotate "$storage" "doozer/progress=abandoned $last_operation" ;;
    *) annotate "$storage" doozer/progress- ;;
  esac
}

require_exchanged() {
  [ "$last_phase" != staged ] || fail "'$last_operation' has not finished exchanging the data; repeat that command, or" \
    "give it up as \"Return to the previous data\" in docs/operations/kubernetes-runbooks.md describes"
}

has_file() {
  local found
  found=$(on_volume "if [ -e $directory/$1 ]; then echo yes; fi") || exit
  [ -n "$found" ]
}

# The first three pods list only each other. If none of them had the data, they would bootstrap an empty cluster.
is_bootstrap_pod() { [ "${1##*-}" -lt 3 ]; }

require_startable() {
  local volumes pod evidence
  read_progress
  require_exchanged
  [ "$last_phase" != abandoned ] || fail "'$last_operation' has moved data aside, but has not completed; use 'restore', or" \
    "return to the directories replaced-* as \"Return to the previous data\" describes"
  [ "$replicas" -eq 0 ] || return 0

  # A pod creates a journal even on an empty volume, but the identity file only in a cluster. New data gets it at its first start.
  evidence=journal.db-identity
  [ "$last_phase" != exchanged ] || evidence=journal.db
  volumes=$(list_volumes)
  for pod in $volumes; do
    is_bootstrap_pod "$pod" || continue
    open_volume "$pod"
    if has_file "$evidence"; then
      delete_all_jobs
      return 0
    fi
  done
  fail "no volume has data among the first three, so those pods would create an empty cluster; use 'recover' or 'restore'." \
    "For an empty cluster, 'discard' each remaining volume, run 'kubectl -n $namespace scale $storage --replicas=3', and 'start'"
}

create_claim() {
  local found labels spec
  found=$(field '{.metadata.name}' pvc "data-$1")
  [ -z "$found" ] || return 0
  labels=$(field '{.spec.selector.matchLabels}' "$storage")
  spec=$(field '{.spec.volumeClaimTemplates[0].spec}' "$storage")
  printf '{"apiVersion": "v1", "kind": "PersistentVolumeClaim", "metadata": {"name": "data-%s", "labels": %s}, "spec": %s}' \
    "$1" "$labels" "$spec" | kube create -f -
}

# open_staging POD stops the cluster, creates an empty staging directory, and sets staging_pod.
open_staging() {
  # Every volume must be mounted to move its data aside, so a lost one would stop the procedure halfway.
  require_mounted
  [ "$replicas" -eq 0 ] || require_mountable
  command_stop
  # A disk that worked while it was attached can fail to attach again.
  require_mountable
  abandon_progress
  create_claim "$1"
  open_volume "$1"
  on_volume 'rm -rf staging; mkdir -m 700 staging'
  staging_pod=$job_pod
}

# transfer READ WRITE pipes data from the open volume to the staging volume. No pod could mount both if their zones differ.
transfer() { on_volume "$1" | kube exec "$staging_pod" -i -- sh -ec "$2"; }

# start_as POD ARGUMENT... starts doozerd with a stopped pod's volume, and with its host name, so that its address resolves.
start_as() {
  local container
  container='"env": [{"name": "NAME", "value": "'$1'"}], "command": ['$(json_list doozerd "${@:2}")'],'
  delete_own_jobs
  start_job maintenance "data-$1" "$container" '"hostname": "'"$1"'", "subdomain": "'"$service"'",'
}

# The new directory takes its place first, so that the volumes are never all empty.
exchange_data() {
  local target=$1 old set_aside volumes pod
  old=replaced-$(date -u +%Y%m%d-%H%M%S)
  set_aside="if [ -e $directory ]; then mv $directory $old; fi"
  advice=" The pods are stopped; repeat the command to continue."
  open_volume "$target"
  on_volume "if [ -e staging/$target ]; then $set_aside; mv staging/$target $directory; fi; rm -rf staging; sync"
  has_file journal.db ||
    fail "the new data is missing on the volume of $target; use 'discard $target --force', and begin again"
  say "the new data is in place on the volume of $target"
  volumes=$(list_volumes)
  for pod in $volumes; do
    [ "$pod" != "$target" ] || continue
    open_volume "$pod"
    on_volume "$set_aside; sync"
  done
  say "each volume keeps its previous data in a directory named replaced-DATE-TIME"
}

# record_staged OPERATION takes the new cluster's ID from the last job, whose output ends with the command that checks it.
record_staged() {
  local created
  created=$(kube logs "$job_pod" | sed -n 's/.* --cluster-id \([^ ]*\)$/\1/p')
  [ -n "$created" ] || fail "doozerd has not printed the new cluster's ID, and the old data is unchanged; use the current image"
  annotate "$storage" "doozer/progress=staged $1" "doozer/cluster=$created"
}

# Pods that do not find the new data bootstrap an empty cluster, which is healthy too.
confirm_cluster() {
  local created
  created=$(field '{.metadata.annotations.doozer/cluster}' "$storage")
  [ -n "$created" ] || fail "the new cluster's ID cannot be checked, because $storage lacks the annotation doozer/cluster;" \
    "set it to the ID that the restore or recovery printed, and repeat the command"
  run_status --wait --timeout "${timeout}s" --cluster-id "$created"
  if [ "$job_phase" != Succeeded ]; then
    # An outage has the same exit code as another ID, so only a second failure, right after a healthy status, is a rejection.
    command_status --wait --timeout "${timeout}s"
    run_status --wait --timeout "${timeout}s" --cluster-id "$created"
    [ "$job_phase" = Succeeded ] || reject_cluster "$created"
  fi
  say "the pods serve the new cluster $created"
  annotate "$storage" "doozer/progress=done $last_operation" doozer/cluster-
}

# The wrong cluster stops, because applications and the nightly backup would take it for the real one.
reject_cluster() {
  say "the pods do not serve the cluster $1, which '$last_operation' has created; stopping them"
  annotate "$storage" "doozer/progress=abandoned $last_operation"
  command_stop
  advice=
  fail "the pods are stopped, because they did not find the new data; use 'restore', or return to the directories replaced-*" \
    "as \"Return to the previous data\" describes"
}

# replace_cluster OPERATION POD STAGE... performs the phases that the operation has not completed.
replace_cluster() {
  local operation=$1 target=$2
  delete_all_jobs
  case "$last_phase $last_operation" in
    "exchanged $operation")
      start_pods
      say "an earlier run of '$operation' is now complete; this run only started the pods, and replaced no data"
      [ "$command" != restore ] || say "to restore the file once more, repeat the command with --again"
      return
      ;;
    "staged $operation")
      command_stop
      exchange_data "$target"
      ;;
    *)
      require_exchanged
      "${@:3}"
      advice=" The pods are stopped; repeat the command to continue."
      record_staged "$operation"
      say "this script now performs the steps that doozerd has named"
      exchange_data "$target"
      ;;
  esac
  annotate "$storage" "doozer/progress=exchanged $operation"
  say "starting the pods"
  start_pods
  say "'$operation' is complete"
}

stage_backup() {
  local target=$1 file=$2
  command_verify "$file"
  open_staging "$target"
  open_backups
  transfer "cat $file" "cat >staging/source.backup"
  start_as "$target" restore /volume/staging/source.backup
  follow_job "the restore has failed, and the old data is unchanged; if the volume is full, use 'grow'"
}

command_restore() {
  local file=$1 option=${2:-} target=${storage#*/}-0
  [ "${option:---again}" = --again ] || usage
  read_progress
  if [ -z "$option" ] && [ "$last_phase $last_operation" = "done restore $file" ]; then
    fail "nothing has changed, because $file was already restored; to lose the writes since then, add --again"
  fi
  replace_cluster "restore $file" "$target" stage_backup "$target" "$file"
}

copy_survivor() { transfer "tar -cf - -C $directory ." "mkdir staging/$1; tar -xf - -C staging/$1"; }

warn_if_unread() {
  if has_file journal.db; then
    say "WARNING: the journal of $1 is not read; name that pod too, unless it has started on an empty volume"
  fi
}

# stage_survivors TARGET POD... OPTION... recovers copies of the pods' directories, on the target's volume.
stage_survivors() {
  local target=$1 first=$2 survivors=' ' arguments=(recover) volumes pod
  shift
  require_machines -l "$selector"
  require_no_quorum
  while [ $# -gt 0 ] && [[ $1 != -* ]]; do
    require_volume "$1"
    survivors+="$1 "
    shift
  done
  open_staging "$target"
  if [[ $survivors == *" $target "* ]]; then
    first=$target
    on_volume "cp -R $directory staging/$target"
  else
    warn_if_unread "$target"
  fi
  volumes=$(list_volumes)
  for pod in $volumes; do
    [ "$pod" != "$target" ] || continue
    open_volume "$pod"
    if [ "$pod" = "$first" ]; then
      copy_survivor "$target"
    elif [[ $survivors == *" $pod "* ]]; then
      copy_survivor "$pod"
      arguments+=(--survivor "/volume/staging/$pod")
    else
      warn_if_unread "$pod"
    fi
  done
  start_as "$target" "${arguments[@]}" "$@"
  advice=" The pods stay stopped. If a majority of the volumes exists after all, 'start' gives up the recovery."
  follow_job "the data is unchanged; if doozerd asks for --yes above, repeat the command with that option"
}

command_recover() {
  local target=$1
  require_pod_name "$1"
  is_bootstrap_pod "$target" || target=${storage#*/}-0
  read_progress
  [ "$last_phase $last_operation" != "done recover $*" ] || fail "nothing has changed, because this recovery is already complete"
  replace_cluster "recover $*" "$target" stage_survivors "$target" "$@"
}
