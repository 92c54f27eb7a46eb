# Run this as root, on a machine that has the package writ. With DESTDIR set, it only writes its
# files below that directory, for a configuration management system to distribute.
# shellcheck shell=sh disable=SC2154 # script.c writes the assignments
set -eu
umask 077
root=${DESTDIR:-}
etc_path=/etc/writ
etc=$root$etc_path
units=$root/etc/systemd/system

say() { echo "$host: $*"; }
fail() {
    say "$*" >&2
    exit 1
}
# Runs a command that acts on this machine, unless the files go elsewhere.
here() { [ -n "$root" ] || "$@"; }
directory() { (umask 022 && mkdir -p "$@"); }

# stage MODE FILE TEXT writes FILE.new, and commit FILE... puts such files in place.
stage() {
    rm -f "$2.new"
    printf '%s' "$3" >"$2.new"
    here chgrp writ "$2.new"
    chmod "$1" "$2.new"
}
commit() { for file; do mv "$file.new" "$file"; done; }
put() {
    stage "$@"
    commit "$2"
}

# retry SECONDS COMMAND...
retry() {
    end=$(($(date +%s) + $1))
    shift
    until "$@" >/dev/null 2>&1; do
        [ "$(date +%s)" -lt "$end" ] || return 1
        sleep 0.5
    done
}

is_configured() { grep -qs "^cluster-id:.*$cluster_id" "$etc/writ.conf"; }
has_data() { [ -e "$root$data/cluster.json" ]; }

addresses_of() { getent ahosts "$1" | awk '!seen[$1]++ {print $1}'; }
without_loopback() { grep -Ev '^(127\.|::1$)'; }

# A node listens on the addresses of its name. If these are all loopback addresses while another node
# is on another machine, they can never connect. Debian and cloud-init write such a line.
check_own_name() {
    own=$(addresses_of "$host")
    [ -n "$own" ] && ! echo "$own" | without_loopback >/dev/null || return 0
    own=$(echo "$own" | head -n 1)
    for name in $(echo "$servers" | tr , '\n' | sed -E 's#^.*//##; s#:[0-9]+/?$##' | tr -d '[]'); do
        other=$(addresses_of "$name" | without_loopback | head -n 1)
        [ -n "$other" ] || continue
        address=$(ip route get "$other" 2>/dev/null | sed -n 's/.* src \([^ ]*\).*/\1/p')
        fail "this name resolves to the loopback address $own here, at which $name cannot reach the node, and nothing was changed." \
            "In /etc/hosts, give $host the address ${address:-at which the other nodes reach it} instead, and run this script again." \
            "If cloud-init writes that file, also set manage_etc_hosts: false"
    done
}

warn_of_backup_disk() {
    device=$(stat -Lc %d "$backup")
    [ "$device" = "$(stat -Lc %d /)" ] || [ "$device" = "$(stat -Lc %d "$data" 2>/dev/null)" ] || return 0
    say "warning: no separate volume is mounted for $backup, so the backups would be lost with this machine's disk." \
        "Mount one, list it in /etc/fstab, and let the user writ write to $backup" >&2
}

put_certificates() {
    stage 644 "$etc/ca.crt" "$authority"
    stage 644 "$etc/tls.crt" "$certificate"
    stage 640 "$etc/tls.key" "$key"
    commit "$etc/ca.crt" "$etc/tls.crt" "$etc/tls.key"
}

put_configuration() {
    stage 644 "$etc/writ.conf" "$1"
    here writ check-config "$etc/writ.conf.new" >/dev/null || fail "the node was not configured"
    if [ -e "$etc/writ.conf" ] && ! is_configured; then cp -p "$etc/writ.conf" "$etc/writ.conf.old"; fi
    commit "$etc/writ.conf"
}

own_directory() {
    directory "$root$1"
    here chown writ:writ "$1"
    chmod 750 "$root$1"
}

put_data_directory() {
    [ "$data" != /var/lib/writ ] || return 0 # the unit provides that one
    own_directory "$data"
    directory "$units/writ.service.d"
    put 644 "$units/writ.service.d/data.conf" "[Unit]
RequiresMountsFor=$data

[Service]
ReadWritePaths=$data
"
}

put_backup_timer() {
    [ -n "$backup" ] || return 0
    mounts='' writable=''
    case $backup in /*)
        # An existing directory may be a network mount, whose owner root cannot change.
        [ -d "$root$backup" ] || own_directory "$backup"
        here runuser -u writ -- test -w "$backup" || fail "the user writ cannot write to $backup"
        here warn_of_backup_disk
        mounts="RequiresMountsFor=$backup" writable="ReadWritePaths=$backup"
        ;;
    esac
    [ -z "$backup_environment" ] || put 600 "$etc/backup.env" "$backup_environment"
    put 640 "$etc/backup.passphrase" "$passphrase"
    program=/usr/bin/writ
    [ -n "$root" ] || program=$(command -v writ)
    directory "$units"
    put 644 "$units/writ-backup.service" "[Unit]
Description=Backup of the Writ cluster
ConditionPathExists=$data/token
Wants=network-online.target
After=network-online.target writ.service
$mounts

[Service]
Type=oneshot
User=writ
Group=writ
EnvironmentFile=-$etc_path/backup.env
ExecStart=$program backup $backup --server $servers --ca $etc_path/ca.crt --token-file $data/token --secrets --passphrase-file $etc_path/backup.passphrase
UMask=0077
NoNewPrivileges=yes
ProtectSystem=strict
PrivateTmp=yes
PrivateDevices=yes
$writable
"
    put 644 "$units/writ-backup.timer" "[Unit]
Description=Hourly backup of the Writ cluster

[Timer]
OnCalendar=hourly
Persistent=yes

[Install]
WantedBy=timers.target
"
}

put_files() {
    here check_own_name
    directory "$etc"
    put_data_directory
    put_backup_timer
    put_certificates
    put 640 "$secret_file" "$secret"
}

is_running() { has_data && writ status --data "$data" >/dev/null 2>&1; }
is_settled() { is_running || systemctl is-failed writ.service; }
# The nodes of a restore are not in sync before it ends.
is_ready() {
    if [ -n "$awaits_restore" ]; then
        writ node list --data "$data" | grep -q "^ *$1 .* active"
    else
        writ node wait "$1" --timeout 10s --data "$data"
    fi
}

start() {
    [ -z "$root" ] || return 0
    systemctl daemon-reload
    # A timer of the lost cluster would back up the empty one.
    [ -z "$awaits_restore" ] || systemctl disable --now writ-backup.timer 2>/dev/null || true
    systemctl reset-failed writ.service 2>/dev/null || true
    systemctl enable --quiet writ.service
    # The unit becomes active only when a majority of the nodes runs.
    systemctl restart --no-block writ.service
    retry 120 is_settled || true
    is_running || fail "the node has not started; see journalctl -u writ, and run this script again"
    if [ -n "$backup" ] && [ -z "$awaits_restore" ]; then systemctl enable --quiet --now writ-backup.timer; fi
    rm -f "$secret_file" # the node has its identity, and must never use this again
    say "the node is running"
    for id in $(seq "$awaited_nodes"); do
        retry 120 is_ready "$id" ||
            fail "node $id is not ready yet; has its script been run, and can the nodes reach each other?"
    done
    [ "$awaited_nodes" = 0 ] || say "all $awaited_nodes nodes are ready"
}

# A script that has finished does nothing the next time. One that failed continues.
end_if_finished() {
    [ ! -e "$secret_file" ] || return 0
    say "the node was set up earlier; nothing was changed"
    exit 0
}

create() {
    secret_file=$etc/node.bundle
    if is_configured; then
        [ -e "$secret_file" ] || has_data ||
            fail "the node was set up earlier, but $data is empty. Mount its disk, or replace the node"
        end_if_finished
    else
        put_files
        put_configuration "$configuration"
    fi
    start
}

join() {
    secret_file=$etc/join-token
    if has_data; then
        end_if_finished
    else
        put_files
        # A machine that has lost only its data keeps its settings.
        if is_configured; then configuration=$(grep -Ev '^join(-ca|-token|-token-file)?:' "$etc/writ.conf"); fi
        put_configuration "$configuration
join: \"$join\"
join-ca: $etc_path/ca.crt
join-token-file: $etc_path/join-token
"
    fi
    start
}

renew() {
    here is_configured || fail "this machine has no node of the cluster $cluster_id"
    directory "$etc"
    put_certificates
    say "the node uses the new certificate within 10 seconds"
}

main() {
    here command -v writ >/dev/null || fail "install the packages writ and writ-client first"
    here test "$(id -u)" = 0 || fail "run this script as root"
    if has_data && ! is_configured; then
        fail "$data belongs to another cluster, and nothing was changed. To discard its records, stop writ and empty that directory"
    fi
    if is_configured && ! grep -v '^join' "$etc/writ.conf" | grep -qFw -- "$host"; then
        fail "this machine has another node of the cluster; nothing was changed"
    fi
    "$action"
}

# The shell may be reading this script from its standard input.
main </dev/null
