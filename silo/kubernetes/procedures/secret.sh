# Creates and rotates the cluster secret. An annotation changes together with it, so that no step is skipped or performed twice.

secret_field='{.spec.template.spec.volumes[?(@.name=="secret")].secret.secretName}'
secret_field+='{.spec.template.spec.containers[0].env[?(@.name=="DOOZER_SECRET")].valueFrom.secretKeyRef.name}'

create_secret() {
  local found value
  found=$(field '{.metadata.name}' secret "$1")
  [ -z "$found" ] || return 0
  value=$(openssl rand -hex 32)
  printf %s "$value" | kube create secret generic "$1" --from-file=secret=/dev/stdin
}

# next_secrets STEP SECRETS prints the lines of the secret after a step.
next_secrets() {
  case $1 in
    add) printf '%s\n' "$2" && openssl rand -hex 32 ;;
    promote) tail -n 1 <<<"$2" && sed '$d' <<<"$2" ;;
    finish) head -n 1 <<<"$2" ;;
  esac
}

publish_secret() {
  local secret=$1 step=$2 mounts lines encoded
  mounts=$(field '{.items[*].spec.volumes[?(@.name=="secret")].name}' pods -l "$selector" | wc -w)
  [ $((mounts)) -eq "$replicas" ] ||
    fail "not every pod mounts the secret as a file; use 'roll-out' first, for doozerd with the component mounted-secret"
  wait_for check_ready
  lines=$(kube get secret "$secret" -o 'go-template={{.data.secret | base64decode}}')
  encoded=$(next_secrets "$step" "$lines" | openssl base64 -A)
  printf '{"metadata": {"annotations": {"doozer/rotation": "%s-published"}}, "data": {"secret": "%s"}}' "$step" "$encoded" |
    kube patch secret "$secret" --patch-file /dev/stdin
}

command_secret() {
  local step=$1 delay=${RUNBOOK_SECRET_DELAY:-180} secret state
  secret=$(field "$secret_field" "$storage")
  [ -n "$secret" ] || fail "$storage uses no cluster secret; for certificates, see docs/operations/security.md"
  state=$(field '{.metadata.annotations.doozer/rotation}' secret "$secret")
  case $step:$state in
    add: | add:finish-done | promote:add-done | finish:promote-done) publish_secret "$secret" "$step" ;;
    "$step:$step-published") ;;
    add:* | promote:promote-done | promote:finish-* | finish:finish-done)
      say "the step '$step' is already complete"
      return
      ;;
    *) fail "'$step' is not the next step; complete 'secret add', 'secret promote' and 'secret finish' in that order" ;;
  esac
  say "waiting $delay s for the kubelets to update the pods' files"
  sleep "$delay"
  wait_until_healthy
  annotate secret "$secret" "doozer/rotation=$step-done"
}
