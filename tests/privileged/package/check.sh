#!/usr/bin/env bash
# The life of the Debian package on a machine with systemd. boot.sh runs this there.
set -euo pipefail
trap 'echo "line $LINENO failed"; journalctl --no-pager -b -u akrida-master -u akrida-worker -o cat' ERR

state() { systemctl show --value -p "$2" "akrida-$1"; }
await() { until "$@" >/dev/null 2>&1; do sleep 0.1; done; }
restarted() { [[ "$(state master NRestarts)" -ge 1 && "$(state master ActiveState)" == active ]]; }

echo "== install"
dpkg -i /check/akrida.deb
akrida --version
[[ "$(systemctl is-enabled akrida-master akrida-worker | sort -u)" == disabled ]]
[[ "$(stat -c '%a %G' /etc/akrida/master.yml)" == "640 akrida" ]]

echo "== a wrong configuration is told, and not tried again and again"
if systemctl start akrida-master; then false; fi
[[ "$(state master ExecMainStatus) $(state master NRestarts)" == "2 0" ]]
journalctl -u akrida-master -o cat | grep 'AKRIDA_CLUSTER_SECRET is not set'

echo "== start"
cat >/etc/akrida/master.yml <<'YAML'
master_cluster:
  nodes: [ { name: master-1, host: 127.0.0.1 } ]
master:
  cluster: { secret: "${AKRIDA_CLUSTER_SECRET}" }
  logging: { format: json }
  drills: { enabled: true }
YAML
cat >/etc/akrida/worker.yml <<'YAML'
worker:
  master: { host: 127.0.0.1, reconnect_interval: 200ms }
  cluster: { secret: "${AKRIDA_CLUSTER_SECRET}" }
  logging: { file: /var/log/akrida/worker.log }
YAML
echo 'AKRIDA_CLUSTER_SECRET="sixteen characters or more"' >/etc/akrida/akrida.env
systemctl start akrida-master
[[ "$(state master User) $(state master StatusText)" == "akrida leads" ]]
systemctl start akrida-worker
[[ "$(state worker StatusText)" == "connected to the masters" ]]
[[ -s /var/log/akrida/worker.log ]]

echo "== a run by confined processes"
akrida target --port 8000 >/dev/null &
cat >/tmp/akrida.yml <<'YAML'
users: { Visitor: { tasks: { home: [ { get: / } ] } } }
YAML
akrida run --masters 127.0.0.1 -f /tmp/akrida.yml -H http://127.0.0.1:8000 -u 2 -r 2 -t 1s --only-summary

echo "== a master that a drill ends in good order is started again"
curl --fail --silent --show-error --output /dev/null --header 'content-type: application/json' \
  --data '{"node":"master-1","kind":"restart"}' http://127.0.0.1:8089/api/v1/faults
await restarted

echo "== a master goes on with a backup that root has restored"
akrida cluster snapshot /tmp/backup
systemctl stop akrida-worker
systemctl stop akrida-master
mv /var/lib/akrida/master-1 /tmp/master-1
(
  set -a
  # shellcheck source=/dev/null
  . /etc/akrida/akrida.env
  akrida cluster restore /tmp/backup --config /etc/akrida/master.yml --node master-1
)
chown -R akrida: /var/lib/akrida/master-1
systemctl start akrida-master
[[ "$(state master StatusText)" == leads ]]
systemctl start akrida-worker

echo "== a master that stands still is started again"
mkdir -p /run/systemd/system/akrida-master.service.d
printf '[Service]\nWatchdogSec=1\n' >/run/systemd/system/akrida-master.service.d/watchdog.conf
systemctl daemon-reload
systemctl restart akrida-master
kill -STOP "$(state master MainPID)"
await restarted

echo "== upgrade: what runs goes on, and what was configured stays"
before="$(state master MainPID)"
dpkg -i /check/akrida.deb
[[ "$(state master MainPID)" == "$before" ]]
grep -q master-1 /etc/akrida/master.yml

echo "== remove"
dpkg -r akrida
[[ "$(state master ActiveState)" != active && -e /etc/akrida/master.yml && -d /var/lib/akrida/master-1 ]]
dpkg -P akrida
[[ ! -e /etc/akrida/master.yml && ! -e /var/lib/akrida ]]
echo "all is well"
