#!/bin/bash
# pod.sh configure|started|await-stop|watch: what a pod does besides running meridiand.
# templates/statefulset.yaml has the callers, the mounts and the environment.
set -euo pipefail
run=/run/meridian chart=/etc/meridian/chart
config=$run/meridiand.conf
superuser=(-h "$run" -p 5433 -U postgres)

node_id() { sed -n 's/^node = //p' $config; }

# The certificate does not name this address, which never leaves the pod.
is_ready() {
  curl --silent --fail --insecure --noproxy '*' --max-time 10 --output /dev/null \
    https://127.0.0.1:8433/ready
}

# Writes the node's configuration: its id and peers, and the locality of its Kubernetes node. A
# locality's names are in lower case and begin with a letter, which labels need not do.
configure() {
  local api=/run/kubernetes host=$KUBERNETES_SERVICE_HOST locality
  [[ $host != *:* ]] || host=[$host]
  locality=$(
    curl --silent --show-error --fail --noproxy '*' --max-time 30 --cacert $api/ca.crt \
      --header @- "https://$host:$KUBERNETES_SERVICE_PORT/api/v1/nodes/$HOST_NAME" \
      <<<"Authorization: Bearer $(<$api/token)" |
      jq --raw-output --exit-status '
        def part($kind; $key):
          (.metadata.labels[$key] | select(. != "")) //
            error("Kubernetes node \(.metadata.name) has no label \($key)")
          | ascii_downcase | gsub("[^a-z0-9]+"; "-")
          | "\($kind)=\(if test("^[a-z]") then . else "\($kind)-\(.)" end)";
        "\(part("region"; env.REGION_LABEL)),\(part("zone"; env.ZONE_LABEL))"'
  )
  {
    cat "$chart/$POD_NAME.conf"
    echo "locality = $locality"
  } | tee $config
}

# Succeeds once the node votes and has caught up, which /ready does not imply.
started() {
  meridian node wait-ready "$(node_id)" --timeout 0 "${superuser[@]}"
}

# Returns when every tablet keeps a majority without this node. A StatefulSet ignores the disruption
# budget, and may delete a pod while another one is down. A node that has served nothing for half a
# minute has no majority to protect, as at the end of an uninstall.
await_stop() { # SECONDS
  local served=0
  until meridian node can-stop "$(node_id)" "${superuser[@]}"; do
    if is_ready; then served=$SECONDS; fi
    ((SECONDS - served < 30)) || return 0
    ((SECONDS < $1)) || return 1
    sleep 2
  done
}

set_password() { # PASSWORD
  [ -n "$1" ] || {
    echo "the password in the Secret is empty" >&2
    return 1
  }
  meridian sql -Xq -v ON_ERROR_STOP=1 "${superuser[@]}" \
    <<<"ALTER ROLE postgres PASSWORD '${1//\'/\'\'}';"
}

# Applies the certificates, the host rules and the password at first, and whenever they change.
watch() {
  local files password loaded_files='' applied_password
  trap 'exit 0' TERM
  while true; do
    files=$(cat /etc/meridian/tls/* $chart/pg_hba.conf)
    if [ "$files" != "$loaded_files" ] && [ -S $run/.s.PGSQL.5433 ] &&
      kill -HUP "$(pidof -s meridiand)"; then
      loaded_files=$files
    fi
    password=$(tr -d '\r\n' </etc/meridian/password/password)
    if [[ ! -v applied_password || $password != "$applied_password" ]] && is_ready &&
      set_password "$password"; then
      applied_password=$password
      echo "the password of postgres is that of the Secret"
    fi
    sleep 2
  done
}

case ${1:-} in
  configure) configure ;;
  started) started ;;
  await-stop) await_stop "$2" ;;
  watch) watch ;;
  *)
    echo "usage: pod.sh configure | started | await-stop SECONDS | watch" >&2
    exit 64
    ;;
esac
