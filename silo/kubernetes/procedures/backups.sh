# Takes, lists, verifies, copies and deletes the backups.

open_backups() { start_job files "${prefix}backups" '' ''; }

require_file_name() {
  [[ $1 =~ ^[[:alnum:]][[:alnum:]._%-]*$ ]] || fail "'$1' is not the name of a backup; 'list' shows the names"
}

# require_same LOCAL REMOTE MESSAGE compares a local file with one on the open volume.
require_same() {
  local here there
  here=$(openssl dgst -sha256 <"$1")
  there=$(on_volume "sha256sum $2")
  [ "${here##* }" = "${there%% *}" ] || fail "$3"
}

# Only this script's jobs inherit these fields, so a manual backup can succeed although the nightly one never starts.
warn_if_nightly_lacks() {
  local name=$1 needed nightly item
  needed=$(field "{range .spec.template.spec.${name}[*]}{@}{\"\\n\"}{end}" "$storage")
  nightly=$(field "{.metadata.name}{.spec.jobTemplate.spec.template.spec.$name}" cronjob "${prefix}backup")
  [ -n "$nightly" ] || return 0
  while read -r item; do
    [[ $nightly == *"$item"* ]] || say "WARNING: the nightly backup may never start, because its $name lack $item;" \
      "move that setting to the patch for all pods in kustomization.yaml"
  done <<<"$needed"
}

# Only the nightly job rotates, because a backup before a restore must not delete the file that is to be restored.
command_backup() {
  warn_if_nightly_lacks imagePullSecrets
  warn_if_nightly_lacks tolerations
  start_program "${prefix}backups" doozer backup --all --keep 1000000 /volume
  follow_job "no backup was taken; see the error above"
}

command_list() {
  open_backups
  on_volume 'ls -l'
}

command_verify() {
  require_file_name "$1"
  start_program "${prefix}backups" doozerd verify "/volume/$1"
  follow_job "$1 cannot be restored, and nothing has changed; 'list' shows the backups"
}

command_download() {
  command_verify "$1"
  open_backups
  if [ -e "$1" ]; then
    require_same "$1" "$1" "another file named $1 exists here; move it away"
  else
    umask 077
    on_volume "cat $1" >"$1.partial"
    require_same "$1.partial" "$1" "the download is incomplete; repeat it"
    mv "$1.partial" "$1"
  fi
  say "$1 is in the current directory"
}

# The nightly job rotates only the backups of the current cluster.
command_delete_backup() {
  require_file_name "$1"
  open_backups
  on_volume "rm $1" || fail "$1 was not deleted; 'list' shows the backups"
  say "$1 is deleted"
}

command_upload() {
  local name=${1##*/}
  require_file_name "$name"
  [ -f "$1" ] || fail "there is no file '$1' on this machine; give the path of a backup"
  open_backups
  kube exec "$job_pod" -i -- sh -ec "umask 077; cat >$name.partial" <"$1"
  require_same "$1" "$name.partial" "the upload is incomplete; repeat it"
  on_volume "if [ -e $name ]; then rm $name.partial; else mv $name.partial $name; fi; sync"
  require_same "$1" "$name" "another backup named $name exists on the volume; rename your file"
  delete_own_jobs
  command_verify "$name"
}
