# shellcheck shell=bash
# Shared by the scripts of this folder: two network namespaces, an agent in one, a client in the
# other, and an end that leaves nothing behind. Sourced; `net_begin` first.
#
# The agent's port is 10.99.0.2 and fd00::2 (02:00:00:00:00:02), the client 10.99.0.1 and fd00::1.

net_root=$(cd "$(dirname "${BASH_SOURCE[0]}")/../.." && pwd)
net_lictor=${LICTOR_BINARY:-$net_root/build/lictor}
net_lcore=${LICTOR_LCORE:-0}
net_pids=()
net_role=-dev
# Members of the agent's "dataplane" block and of its port, which a script may replace.
net_polling="\"lcores\": [$net_lcore]"
net_addressing='"addresses": ["10.99.0.2/24", "fd00::2/64"]'
# What runs in the background ends even when the script is killed.
net_dies_along=(setpriv --pdeathsig KILL)

say() { printf '\n== %s\n' "$*"; }

# Ends the script and says why: at once, or behind the agent's log, which net_end shows.
fail() {
        if [ -d "${net_folder:-}" ]; then
                echo "$*" >"$net_folder/failure"
        else
                echo "$(basename "$0"): $*" >&2
        fi
        exit 1
}

# The comment at the top of the script, for arguments it does not know.
net_usage() {
        sed -n '2,/^set /{ /^set /d; s/^# \{0,1\}//; p; }' "$0" >&2
        exit 2
}

net_need_number() { [[ $1 =~ ^[1-9][0-9]*$ ]] || net_usage; }

# net_arguments [RATE] or --generate PCAP [SECONDS]: what the scripts with testpmd at the other end take.
net_arguments() {
        net_rate=10000 net_pcap='' net_seconds=5
        if [ "${1:-}" = --generate ]; then
                net_pcap=${2:-} net_seconds=${3:-5}
                [ -r "$net_pcap" ] ||
                        fail "--generate needs a PCAP: scripts/pktgen/make_queries --services 1000 ..."
        else
                net_rate=${1:-10000}
        fi
        net_need_number "$net_rate"
        net_need_number "$net_seconds"
}

# Runs something and shows it as it would be typed, with the namespace for a prompt.
shown() {
        case $1 in
        in_client) echo "client\$ ${*:2}" ;;
        in_agent) echo "agent\$ ${*:2}" ;;
        *) echo "\$ $*" ;;
        esac
        "$@"
}

net_begin() {
        [ "$(id -u)" -eq 0 ] || fail "needs root, for network namespaces"
        for tool in ip ethtool ping dig dnsperf curl dpdk-testpmd; do
                command -v "$tool" >/dev/null || fail "$tool is missing: scripts/setup --with tests"
        done
        [ -x "$net_lictor" ] || fail "$net_lictor is missing: cmake --preset release && ninja -C build"
        net_folder=$(mktemp -d /tmp/lictor-net.XXXXXX)
        net_agent=lictor-a$$ net_client=lictor-c$$
        # The end may come where errors are not shown.
        exec {net_errors}>&2
        trap net_end EXIT
        trap 'exit 130' HUP INT TERM
        for namespace in "$net_agent" "$net_client"; do
                ip netns add "$namespace"
                ip -n "$namespace" link set lo up
        done
}

net_end() {
        local status=$? command=$BASH_COMMAND ended_early=false pid i

        trap - EXIT
        exec 2>&"$net_errors"
        if [ -n "${net_agent_pid:-}" ]; then
                kill -0 "$net_agent_pid" 2>/dev/null || ended_early=true
        fi
        # DPDK's virtio-user client may crash when it closes just as the agent goes.
        if [ -n "${net_bridge_pid:-}" ]; then
                { kill -KILL "$net_bridge_pid" && wait "$net_bridge_pid"; } 2>/dev/null || true
        fi
        for pid in "${net_pids[@]}"; do
                kill "$pid" 2>/dev/null || true
        done
        # Ten seconds to end by themselves, together.
        for ((i = 0; i < 100; i++)); do
                kill -0 "${net_pids[@]}" 2>/dev/null || break
                sleep 0.1
        done
        for pid in "${net_pids[@]}"; do
                kill -KILL "$pid" 2>/dev/null || true
                wait "$pid" 2>/dev/null || true
        done
        if [ "$status" -ne 0 ] && [ "$status" -ne 130 ]; then
                if [ -s "$net_folder/agent.log" ]; then
                        echo "--- the agent's log:" >&2
                        tail -n 20 "$net_folder/agent.log" >&2
                fi
                ! $ended_early || echo "$(basename "$0"): the agent ended before the script" >&2
                echo "$(basename "$0"): failed:" \
                        "$(cat "$net_folder/failure" 2>/dev/null || echo "status $status of $command")" >&2
        fi
        ip netns delete "$net_agent" 2>/dev/null || true
        ip netns delete "$net_client" 2>/dev/null || true
        rm -rf "$net_folder"
        exit "$status"
}

in_agent() { ip netns exec "$net_agent" "$@"; }
in_client() { ip netns exec "$net_client" "$@"; }

# Waits for a condition, a minute at most: machines may be slow and busy.
net_wait() {
        local what=$1 end=$((SECONDS + 60))

        shift
        while [ "$SECONDS" -lt "$end" ]; do
                if "$@" >/dev/null 2>&1; then
                        return
                fi
                sleep 0.05
        done
        fail "waited a minute in vain for $what"
}

# net_start_agent DEVICE [FLAG...]: an agent on one DPDK port, with a kernel interface for the rest.
# Works without hugepages; LICTOR_EAL replaces EAL's arguments (a JSON array).
net_start_agent() {
        local eal=${LICTOR_EAL:-'["--no-pci", "--no-huge", "-m", "256"]'}

        cat >"$net_folder/agent.json" <<JSON
{
  "client_addr": "0.0.0.0", "bind_addr": "127.0.0.1", "node_name": "node1",
  "telemetry": { "prometheus_retention_time": "60s" },
  "dataplane": {
    "driver": "dpdk", "eal": $eal, $net_polling,
    "ports": [ { "device": "$1", "mac": "02:00:00:00:00:02",
                 $net_addressing, "exception": "lictor0" } ]
  }
}
JSON
        say "the agent's configuration"
        cat "$net_folder/agent.json"
        net_run_agent "$net_lictor" agent "$net_role" -config-file "$net_folder/agent.json" "${@:2}"
}

# net_spawn NAMESPACE LOG COMMAND...: runs until the script ends. Not through in_agent: a function in
# the background is a shell of its own, and it would be that shell which $! names and the end kills.
net_spawn() {
        "${net_dies_along[@]}" ip netns exec "$1" "${@:3}" >"$net_folder/$2" 2>&1 &
        net_pids+=("$!")
}

# net_run_agent COMMAND...: something that becomes the agent.
net_run_agent() {
        net_spawn "$net_agent" agent.log "$@"
        net_agent_pid=$!
        net_wait "the agent to start" net_agent_is_up
}

net_agent_is_up() {
        kill -0 "$net_agent_pid" 2>/dev/null || fail "the agent did not start"
        in_agent curl -sf --max-time 5 http://127.0.0.1:8500/v1/agent/version
}

# Gives the client's end of the wire its addresses.
net_client_up() {
        local interface=$1

        ip -n "$net_client" link set "$interface" down
        ip -n "$net_client" link set "$interface" address 02:00:00:00:00:01
        ip -n "$net_client" link set "$interface" up
        ip -n "$net_client" address add 10.99.0.1/24 dev "$interface"
        ip -n "$net_client" address add fd00::1/64 dev "$interface" nodad
        # A kernel that leaves checksums to hardware which is not there sends wrong ones.
        in_client ethtool -K "$interface" tx off >/dev/null 2>&1 || true
}

# net_start_bridge DEVARGS: a testpmd that carries frames between a DPDK port and the client's TAP
# interface client0. Its port is there when this returns, unless it is one that waits for the agent.
# The last of net_pids is testpmd's.
net_start_bridge() {
        local cpu=$(($(nproc) - 1)) devices=(--vdev "$1" --vdev net_tap0,iface=client0)
        local log=$net_folder/testpmd.log input=/dev/null wrapper=() options=() output

        case $1 in
        net_virtio_user*server=1*)
                devices=("${devices[@]:2}" "${devices[@]:0:2}")
                exec {output}>"$log"
                ;;
        net_virtio_user*)
                input=$net_folder/testpmd.commands
                rm -f "$input"
                mkfifo "$input"
                # The driver takes leave on the socket of an agent that has gone.
                wrapper=(env --ignore-signal=PIPE stdbuf -oL)
                options=(--interactive --disable-link-check)
                exec {output}> >(net_reconnect_bridge "$1" >"$input" 2>"$log")
                ;;
        *) exec {output}>"$log" ;;
        esac

        say "dpdk-testpmd carries frames between $1 and the client's client0"
        "${net_dies_along[@]}" ip netns exec "$net_client" "${wrapper[@]}" \
                dpdk-testpmd --no-pci --no-huge --no-shconf -m 128 --no-telemetry --log-level=4 \
                --lcores "0@$cpu,1@$cpu" "${devices[@]}" -- "${options[@]}" \
                --auto-start --nb-cores=1 --total-num-mbufs=16384 --forward-mode=io \
                --stats-period=3600 >&"$output" 2>&1 <>"$input" &
        net_bridge_pid=$!
        net_pids+=("$net_bridge_pid")
        exec {output}>&-
        net_wait "testpmd to make client0" ip -n "$net_client" link show client0
}

# net_reconnect_bridge DEVARGS: makes testpmd's port 0 anew when the agent has gone, as DPDK's virtio-user
# client connects only once; client0 stays. Reads testpmd's output, writes its commands, and the log to
# standard error. Ends with testpmd.
net_reconnect_bridge() {
        local line

        while IFS= read -r line; do
                printf '%s\n' "$line" >&2
                case $line in
                *"Port 0: link state change event"*)
                        echo "== the agent has gone: the bridge waits for its socket" >&2
                        # The driver still ends its interrupts, which need the device.
                        sleep 0.2
                        printf '%s\n' stop "port stop 0" "port detach 0" "port attach $1"
                        ;;
                *"Failed to attach port"*)
                        sleep 0.2
                        echo "port attach $1"
                        ;;
                *"Port 0 is attached"*)
                        printf '%s\n' "port start 0" start
                        echo "== the bridge is connected again" >&2
                        ;;
                esac
        done
}

# net_ask_from DEVARGS: questions as net_arguments was told, from a DPDK port of testpmd's.
net_ask_from() {
        if [ -n "$net_pcap" ]; then
                net_generate "$net_pcap" "$net_seconds" "$1"
        else
                net_start_bridge "$1"
                net_client_up client0
                net_try "$net_rate"
        fi
}

# net_try RATE: what one would try by hand, against the agent through its DPDK port. Ends the script
# unless everything is answered, and rightly.
net_try() {
        local address i

        net_wait "an echo from the port" in_client ping -c 1 -W 1 10.99.0.2
        say "the data plane answers ARP, NDP and echo by itself"
        for address in 10.99.0.2 fd00::2; do
                shown in_client ping -c 2 -W 5 -q "$address" || fail "$address does not answer ping"
        done

        say "HTTP passes by the exception interface to the agent, through the same port"
        shown in_client curl -sSf --max-time 20 -X PUT http://10.99.0.2:8500/v1/agent/service/register \
                -d '{"Name": "web", "Address": "192.0.2.7", "Port": 80}' || fail "no HTTP through the port"
        for ((i = 0; i < 100; i++)); do
                printf '{"Name": "s%07d", "Port": %d}' "$i" "$((1024 + i))" |
                        in_client curl -sSf --max-time 20 -X PUT -d @- \
                                http://10.99.0.2:8500/v1/agent/service/register ||
                        fail "could not register a service through the port"
                printf 's%07d.service.consul %s\n' "$i" "$([ $((i % 2)) = 0 ] && echo A || echo SRV)"
        done >"$net_folder/questions"

        say "dig, over IPv4, IPv6 and TCP"
        net_dig 192.0.2.7 @10.99.0.2 -p 8600 web.service.consul
        net_dig "1 1 80 c0000207.addr.dc1.consul." @fd00::2 -p 8600 web.service.consul SRV
        net_dig 192.0.2.7 +tcp @10.99.0.2 -p 8600 web.service.consul

        say "dnsperf asks about 100 services for three seconds, at most $1 times a second"
        net_load "$net_folder/questions" "$1"
        net_dig 192.0.2.7 @10.99.0.2 -p 8600 web.service.consul

        say "what the data plane counted"
        net_counters
}

# net_ask ADDRESS...: a short net_try, which needs no HTTP through the port: each address must answer
# ping, and DNS over UDP and TCP.
net_ask() {
        local address

        in_agent curl -sSf --max-time 60 -X PUT http://127.0.0.1:8500/v1/agent/service/register \
                -d '{"Name": "web", "Address": "192.0.2.7", "Port": 80}' || fail "could not register a service"
        for address; do
                net_wait "an echo from $address" in_client ping -c 1 -W 1 "$address"
                net_wait "the service at $address" net_knows_web "$address"
                net_dig 192.0.2.7 "@$address" -p 8600 web.service.consul
                net_dig 192.0.2.7 +tcp "@$address" -p 8600 web.service.consul
        done
}

net_knows_web() { [ "$(in_client dig +short +time=1 "@$1" -p 8600 web.service.consul)" = 192.0.2.7 ]; }

# net_counted PATTERN: whether net_counters has such a line.
net_counted() { net_counters | grep -E "$1"; }

# net_dig ANSWER ARGUMENTS...: dig, which must print that answer.
net_dig() {
        local wanted=$1

        shift
        shown in_client dig +short +time=5 +tries=3 "$@" | tee "$net_folder/answer" || true
        grep -qxF -e "$wanted" "$net_folder/answer" || fail "dig $*: the answer is not $wanted"
}

# net_load QUESTIONS RATE: a file's questions for three seconds; 999 in 1000 must get a good answer.
# dnsperf waits while 100 are under way, so a wire that fails loses no more than those.
net_load() {
        local sent good

        shown in_client dnsperf -W -O suppress=timeouts,unexpected -s 10.99.0.2 -p 8600 -d "$1" -l 3 -Q "$2" |
                tee "$net_folder/load" || fail "dnsperf ended with an error"
        # Its status is 0 whatever was answered.
        sent=$(sed -n 's/^ *Queries sent: *\([0-9]*\).*/\1/p' "$net_folder/load")
        good=$(sed -n 's/^ *Response codes:.* NOERROR \([0-9]*\).*/\1/p' "$net_folder/load")
        net_need_share 999 "${sent:-0}" "${good:-0}"
}

# net_need_share PER_MILLE QUESTIONS ANSWERS: ends the script when less of a load was answered.
net_need_share() {
        [ "$2" -gt 0 ] || fail "no question was sent"
        [ $(($3 * 1000)) -ge $(($2 * $1)) ] || fail "of $2 questions $3 were answered, not $1 in 1000"
}

# The lcores' counters that are not zero.
net_counters() {
        in_agent curl -sSf --max-time 20 'http://127.0.0.1:8500/v1/agent/metrics?format=prometheus' \
                >"$net_folder/metrics" || fail "the agent does not tell its counters"
        grep -E '^lictor_dataplane_.*lcore.* [1-9][0-9]*$' "$net_folder/metrics" | grep -v cycles || true
}

# net_generate PCAP SECONDS DEVARGS: make_queries' capture against the services it asks about. Nine in
# ten questions must be answered: the generator sends as fast as it can and may be late to take answers.
net_generate() {
        local sent answered

        [ -r "$1" ] || fail "--generate needs a PCAP: scripts/pktgen/make_queries --services 1000 ..."
        say "the catalog that make_queries --services 1000 asks about"
        in_agent "$net_root/scripts/pktgen/make_queries" --services 1000 --count 1 \
                --register http://127.0.0.1:8500 /dev/null >/dev/null || fail "could not register the services"
        shown "$net_root/scripts/pktgen/testpmd-dns" -t "$2" -c "$(($(nproc) - 1))" "$1" "$3" |
                tee "$net_folder/load" || fail "the generator ended with an error"
        sent=$(sed -n 's/^\([0-9]*\) questions, .* answers.*/\1/p' "$net_folder/load")
        answered=$(sed -n 's/^.* questions, \([0-9]*\) answers.*/\1/p' "$net_folder/load")
        net_need_share 900 "${sent:-0}" "${answered:-0}"
        say "what the data plane counted"
        net_counters
}
