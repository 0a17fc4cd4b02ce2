# shellcheck shell=bash
# Sourced by the shell in which run_examples.py runs the manual's examples. The functions stand in
# for what needs root or several machines. ROOT is the test's directory, CLOCK its time source.
set -o pipefail
trap 'failed=1' ERR
trap 'kill -KILL 0' EXIT
export failed
declare -A node_pid

# await COMMAND...: repeats the command until it succeeds, for at most 90 seconds.
await() {
  local deadline=$((SECONDS + 90))
  until "$@" >"$ROOT/awaited" 2>&1; do
    ((SECONDS < deadline)) || { cat "$ROOT/awaited"; return 1; }
    sleep 0.1
  done
}

# is_true QUERY: succeeds if the query returns true.
is_true() {
  [ "$(meridian sql -XAt -c "$1")" = t ]
}

is_up() { # NODE
  is_true "SELECT state = 'up' FROM meridian.nodes WHERE node = $1"
}

start_single_node() { # SQL_PORT
  meridiand --node 1 --data "$ROOT/data" --listen-pg "127.0.0.1:$1" --listen-rpc 127.0.0.1:0 \
    --time "$CLOCK" >"$ROOT/node.log" 2>&1 &
  await is_true 'SELECT count(*) = 0 FROM meridian.tables'
}

# prepare_hosts N...: creates the directories of each host and copies its certificates there.
prepare_hosts() {
  local n
  for n; do
    mkdir -p "$ROOT/host$n"/{etc/meridian,etc/chrony,var/lib/meridian,run/meridian} &&
      cp "certs/db$n"/* "$ROOT/host$n/etc/meridian/" || return
  done
}

# copy_config FROM TO EDITS: configures a host like another one, with further edits for sed.
copy_config() {
  sed "s/host$1/host$2/; s/^node = $1/node = $2/; $3" "$ROOT/host$1/etc/meridian/meridiand.conf" \
    >"$ROOT/host$2/etc/meridian/meridiand.conf"
}

# start_nodes N...: does what "systemctl start meridiand" does on each host.
start_nodes() {
  local n
  for n; do
    : >"$ROOT/host$n/ready"
    meridiand --config "$ROOT/host$n/etc/meridian/meridiand.conf" >"$ROOT/host$n/ready" \
      2>>"$ROOT/host$n/node.log" &
    node_pid[$n]=$!
    await grep '^meridiand ready' "$ROOT/host$n/ready" || return
  done
}

# stop_node N SIGNAL: signals a node and waits for its process to end.
stop_node() {
  kill "-$2" "${node_pid[$1]}" || return
  wait "${node_pid[$1]}" || [ "$2" = KILL ]
}

# start_recovery_node CLUSTER SQL_PORT: a cluster of one node that has the destination "main".
start_recovery_node() {
  local backups=$ROOT/host1/var/lib/meridian/backups
  mkdir -p "$backups"
  meridiand --cluster "$1" --node 1 --data "$ROOT/$1" --listen-pg "127.0.0.1:$2" \
    --listen-rpc 127.0.0.1:0 --time "$CLOCK" --destination "main $backups" >"$ROOT/$1.log" 2>&1 &
  await meridian sql -X "meridian://postgres@127.0.0.1:$2/meridian" -c 'SHOW cluster_id'
}

# lose_majority SQL_PORT... RPC_PORT...: three of each. Leaves the stopped node 1 of a cluster whose
# other nodes were killed.
lose_majority() {
  local ports=("" "$@") n
  for n in 1 2 3; do
    mkdir -p "$ROOT/host$n"/{etc/meridian,var/lib/meridian}
    printf '%s\n' "cluster = production" "node = $n" "time = $CLOCK" \
      "data = $ROOT/host$n/var/lib/meridian/data" "listen-pg = 127.0.0.1:${ports[n]}" \
      "listen-rpc = 127.0.0.1:${ports[n + 3]}" "peer = 1=127.0.0.1:$4" "peer = 2=127.0.0.1:$5" \
      "peer = 3=127.0.0.1:$6" >"$ROOT/host$n/etc/meridian/meridiand.conf"
  done
  start_nodes 1 2 3 && await meridian sql -X -c 'SHOW cluster_id' &&
    meridian sql -Xq -c 'CREATE TABLE orders (id INT PRIMARY KEY)' \
      -c 'ALTER TABLE orders SPLIT AT VALUES (100)' \
      -c 'INSERT INTO orders SELECT generate_series(1, 200)' &&
    meridian sql -X -c 'SHOW CLUSTER digest' &&
    stop_node 2 KILL && stop_node 3 KILL && stop_node 1 TERM
}
