# shellcheck shell=bash disable=SC2154  # common.sh sets the variables
# The last server of a lab as a virtual machine under software emulation: Debian 12 with its own kernel, systemd, cgroup v2, AppArmor and 2 GB.
# Source it after common.sh; it needs LAB_SSH=1. Its links end in the lab's switch.

vm_packages=linux-image-cloud-amd64,systemd-sysv,udev,dbus,apparmor,docker.io,openssh-server,iproute2,nftables,procps,curl,e2fsprogs
vm_packages+=,busybox-static,cryptsetup,clevis-luks,clevis-systemd,tang
vm_base=$home/deploy/target/virtual-server-$(cksum <<<"$vm_packages" | cut -d' ' -f1).tar
vm_number=$((LAB_NODES + 1)) vm_dir=$LAB_DIR/vm vm_bridges=(br0 ${LAB_PUBLIC:+public})
vm_root=$vm_dir/root
slow=1800 # The limit of every wait, in seconds. It only ends a test that hangs.

in_switch() { nsenter --net="/run/netns/$LAB_NAME-sw" "$@"; }

vm_ssh() { # vm_ssh [OPTION...] COMMAND
  in_switch timeout "$slow" ssh -F none -i "$LAB_DIR/ssh/client/id_ed25519" -o UserKnownHostsFile="$LAB_DIR/ssh/client/known_hosts" \
    -o BatchMode=yes -o LogLevel=error -o ConnectTimeout=60 -o ServerAliveInterval=30 \
    -o ControlMaster=auto -o ControlPath="$vm_dir/ssh" -o ControlPersist=600 "root@$LAB_NET.$vm_number" "$@"
}
vm() { vm_ssh "set -eo pipefail; $1"; } # vm SCRIPT
vm_shell() { vm "$(cat)" </dev/null; }  # vm_shell <SCRIPT

build_vm_base() {
  [[ ! -s $vm_base ]] || return 0
  say "building the virtual server's system from Debian packages (once)"
  mmdebstrap --quiet --variant=minbase --include="$vm_packages" bookworm "$work/base.tar"
  mkdir -p "${vm_base%/*}"
  mv "$work/base.tar" "$vm_base"
}

# In a lab with a public side, the switch takes over this machine's address, so that no link leads out of the lab's namespaces.
connect_vm() {
  local bridge own=253
  if [[ -n ${LAB_PUBLIC:-} ]]; then ip link delete "$LAB_NAME-host" && own=254; fi
  in_switch ip link set br0 address 02:00:00:00:00:fe
  in_switch ip address add "$LAB_NET.$own/24" dev br0
  for bridge in "${vm_bridges[@]}"; do
    in_switch ip tuntap add "vm-$bridge" mode tap
    in_switch ip link set "vm-$bridge" master "$bridge" up
  done
}

configure_vm_link() { # configure_vm_link INTERFACE ADDRESS...
  printf '[Match]\nName=%s\n[Network]\nIPv6AcceptRA=no\n' "$1"
  printf 'Address=%s\n' "${@:2}"
} >"$vm_root/etc/systemd/network/$1.network"

# create_vm [COMMAND...]: makes a root disk and an empty data disk, and boots. COMMAND may first add files to $vm_root.
create_vm() {
  mkdir -p "$vm_root"
  # The files are written in place, because an AOT cache depends on the order of a directory's entries.
  mkfs.ext4 -q "$vm_dir/root.disk" 6G >/dev/null
  mount -o loop "$vm_dir/root.disk" "$vm_root"
  tar -C "$vm_root" --numeric-owner -xf "$vm_base"
  install -D -m 600 "$LAB_DIR/ssh/client/id_ed25519.pub" "$vm_root/root/.ssh/authorized_keys"
  echo 'HostKey /etc/ssh/lab' >"$vm_root/etc/ssh/sshd_config.d/lab.conf"
  install -m 600 "$LAB_DIR/ssh/host" "$vm_root/etc/ssh/lab"
  configure_vm_link eth0 "$LAB_NET.$vm_number/24"
  configure_vm_link eth1 "203.0.113.$vm_number/24" "2001:db8::$vm_number/64"
  echo "n$vm_number" >"$vm_root/etc/hostname"
  echo "127.0.0.1 localhost n$vm_number" >"$vm_root/etc/hosts"
  echo "nameserver $LAB_NET.254" >"$vm_root/etc/resolv.conf" # Nothing listens there, so names fail at once.
  systemctl --quiet --root "$vm_root" enable systemd-networkd
  systemctl --quiet --root "$vm_root" mask apt-daily.timer apt-daily-upgrade.timer
  "$@"
  mv "$vm_root"/boot/vmlinuz-* "$vm_dir/kernel"
  mv "$vm_root"/boot/initrd.img-* "$vm_dir/initrd"
  umount "$vm_root"
  truncate -s 8G "$vm_dir/data.disk"
  connect_vm
  boot_vm
}

boot_vm() {
  local i links=()
  for i in "${!vm_bridges[@]}"; do links+=(-nic "tap,ifname=vm-${vm_bridges[i]},script=no,downscript=no,model=virtio-net-pci,mac=02:00:00:00:0$i:0$vm_number"); done
  in_switch qemu-system-x86_64 -nodefaults -accel tcg -cpu Westmere -smp 2 -m 2048 -display none -no-reboot \
    -daemonize -pidfile "$vm_dir/pid" -serial "file:$vm_dir/console" -device virtio-rng-pci \
    -kernel "$vm_dir/kernel" -initrd "$vm_dir/initrd" -append 'root=/dev/vda rw console=ttyS0 net.ifnames=0 mitigations=off init_on_alloc=0 norandmaps quiet' \
    -drive "file=$vm_dir/root.disk,format=raw,if=virtio" -drive "file=$vm_dir/data.disk,format=raw,if=virtio" "${links[@]}"
  within "$slow" "the virtual server has booted" vm true
}

vm_is_off() { [[ ! -f $vm_dir/pid ]] || ! grep -qsF "$vm_dir/pid" "/proc/$(<"$vm_dir/pid")"/task/*/cmdline; }
await_vm_off() {
  within "$slow" "the virtual server is off" vm_is_off
  vm_ssh -O exit 2>/dev/null || true
}

# Unlike the other servers, this one loses its page cache.
cut_vm_power() {
  vm_is_off || kill -KILL "$(<"$vm_dir/pid")"
  await_vm_off
}

# The emulator exits where a server would reset. Follow it with boot_vm.
shut_down_vm() {
  vm 'systemctl reboot' || (($? == 255)) # The connection may end first.
  await_vm_off
}
