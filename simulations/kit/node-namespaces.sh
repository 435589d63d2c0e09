#!/bin/bash
# The first process in the namespaces of a test node (node-namespaces.test.kit.ts). It isolates the node and then waits.
# Its exit ends every process of the node, and removes the node's mounts and network.
set -euo pipefail
address=$1 services=$2

hostname node-1
controllers=$(cut -d: -f2 /proc/self/cgroup)
mount -t sysfs sysfs /sys
mount -t tmpfs tmpfs /sys/fs/cgroup
for controller in $controllers; do
  mkdir "/sys/fs/cgroup/${controller#name=}"
  mount -t cgroup -o "${controller/#name=/none,name=}" cgroup "/sys/fs/cgroup/${controller#name=}"
done
mkdir lib log sysctl
mount -t tmpfs tmpfs /run
mount --bind lib /var/lib
mount --bind log /var/log

# The kubelet would change these settings for the whole machine. It gets files that already hold its values.
for setting in vm/overcommit_memory=1 vm/panic_on_oom=0 kernel/panic=10 kernel/panic_on_oops=1 \
  kernel/keys/root_maxkeys=1000000 kernel/keys/root_maxbytes=25000000; do
  file=sysctl/$(basename "${setting%=*}")
  echo "${setting#*=}" >"$file"
  mount --bind "$file" "/proc/sys/${setting%=*}"
done
mount --make-rshared /

ip link set lo up
ip link add cni0 address 02:00:00:00:00:01 type bridge
ip address add "$address/24" dev cni0
ip link set cni0 up
ip route add "$services" dev cni0
echo 1 >/proc/sys/net/ipv4/ip_forward
echo 1 >/proc/sys/net/bridge/bridge-nf-call-iptables

echo isolated
# The shell reaps orphaned processes while it waits.
sleep infinity &
wait
