# What the scripts share: a folder for their files, background processes, and a client that writes.
set -euo pipefail

deploy=$(realpath "$(dirname "${BASH_SOURCE[0]}")/..")

# Nothing may lead the tools to a real cluster.
unset "${!HELM_@}" "${!FLOTILLA_@}" "${!KUBERNETES_@}" "${!ETCD_@}"

step() { echo "== $* (at $SECONDS s)"; }
fail() { echo "FAILED: $*" >&2; exit 1; }

need() {
  for tool; do
    command -v "$tool" >/dev/null || { echo "Not checked: $tool is not on the PATH." >&2; exit 2; }
  done
}

need_root() {
  ((EUID == 0)) || { echo "Not checked: a network namespace needs root." >&2; exit 2; }
}

# Starts the script again with these arguments, with its own mounts and a network that has no route out.
enter_private_network() {
  [[ ${ISOLATED_PROCESS-} == "$$" ]] || ISOLATED_PROCESS=$$ exec unshare --net --mount "$BASH" "$0" "$@"
  ip link set lo up
  unset {http,https}_proxy {HTTP,HTTPS}_PROXY
}

# Makes the folder $work, which stays only after a failure. Background processes end with the script.
begin() {
  work=$(mktemp -d)
  trap finish EXIT
}

finish() {
  local status=$?
  # A gentle stop of kube-apiserver takes long, and its data is of no use.
  for pid in $(jobs -p); do crash "$pid" || true; done
  if ((status == 0)); then rm -r "$work"; else echo "The logs are in $work." >&2; fi
}

start() { "$@" >>"$work/$(basename "$1").log" 2>&1 & }
crash() { kill -KILL "$1" && { wait "$1" || true; }; } 2>/dev/null

# Repeats a command until it succeeds, for at most $wait_seconds.
wait_seconds=120
await() {
  local deadline=$((SECONDS + wait_seconds))
  local said
  until said=$("$@" 2>&1); do
    ((SECONDS < deadline)) || fail "no success in $wait_seconds s: $*: $said"
    sleep 1
  done
}

# Fails unless the output of the command that follows contains the text $1.
says() {
  local said
  said=$("${@:2}" 2>&1) || true
  [[ $said == *"$1"* ]] || fail "expected \"$1\" from ${*:2}, but got: $said"
}

# Writes up to a million keys through the caller's function `client`, which runs redis-cli. The numbers begin at $1,
# and $2 seconds pass after every 20. Key N gets the value N by INCRBY, so each reply says which write it acknowledges.
write_keys() {
  for ((first = $1; first < $1 + 1000000; first += 20)); do
    [[ ! -e $work/stop-writing ]] || break
    seq "$first" $((first + 19)) | sed 's/.*/INCRBY key:& &/' | client &>>"$work/replies" || true
    sleep "$2"
  done
}

writers=()
start_writer() {
  touch "$work/replies"
  write_keys $((${#writers[@]} * 1000000)) "$1" &
  writers+=($!)
}

stop_writers() {
  touch "$work/stop-writing"
  wait "${writers[@]}"
  echo "The writers' errors:"
  sed '/^[0-9]*$/d' "$work/replies" | sort | uniq --count
}

acknowledged() { sed -n '/^[0-9]\+$/p' "$work/replies"; }
acknowledged_over() { (($(acknowledged | wc -l) > $1)); }
await_writes() { await acknowledged_over $(($(acknowledged | wc -l) + $1)); }

# Fails only if a read gets an error, as during an election. A missing key gives an empty line.
read_expected_keys() {
  sed 's/^/key:/' "$work/expected" | xargs --max-args 200 echo MGET | client &>"$work/found" &&
    ! grep '[^0-9]' "$work/found"
}

# Reads back the keys whose numbers are in the standard input.
verify_writes() {
  cat >"$work/expected"
  await read_expected_keys
  cmp "$work/expected" "$work/found" || fail "an acknowledged write is lost"
  echo "All $(wc -l <"$work/expected") acknowledged writes are there."
}
