# shellcheck shell=bash disable=SC2154 # the net_ variables are lib.sh's
# A qemu guest without KVM: an IOMMU, CPUs 0-1 on NUMA node 0 and 2-5 on node 1 (two threads a core),
# and on node 1 an Intel 82576 whose cable is the client's interface client0. Sourced after lib.sh.

guest_kernel_root=${LICTOR_KERNEL_ROOT:-/}
guest_kernel=$(printf '%s\n' "$guest_kernel_root"/boot/vmlinuz-* | sort -V | tail -n 1)

guest_check() {
        [[ $(qemu-system-x86_64 -device help 2>&1) == *'"igb"'* ]] ||
                fail "needs qemu 8 or later: apt-get install -t bookworm-backports qemu-system-x86"
        [ -r "$guest_kernel" ] || fail "needs linux-image-amd64, installed or unpacked in LICTOR_KERNEL_ROOT"
        { command -v depmod && command -v busybox && ! ldd "$(command -v busybox)"; } >/dev/null 2>&1 ||
                fail "needs kmod and busybox-static"
}

guest_make_initrd() {
        local root=$net_folder/initrd version=${guest_kernel##*/vmlinuz-} order=10 module

        mkdir -p "$root/modules"
        [ -e "$guest_kernel_root/lib/modules/$version/modules.dep" ] || depmod -b "$guest_kernel_root" "$version"
        modprobe -d "$guest_kernel_root" -S "$version" --show-depends -a \
                virtio_pci 9pnet_virtio 9p tun igb vfio_iommu_type1 vfio-pci |
                awk '$1 == "insmod" && !seen[$2]++ { print $2 }' | while read -r module; do
                cp "$module" "$root/modules/$((order++))-${module##*/}"
        done
        cp -r "$(command -v busybox)" "$net_root"/scripts/net/{sriov/*,kubernetes} "$root"
        strip -o "$root/lictor" "$net_lictor"
        (cd "$root" && find . | busybox cpio -o -H newc) >"$net_folder/initrd.cpio"
}

guest_boot() {
        local writer

        guest_make_initrd
        mkfifo "$net_folder"/shell.{in,out}
        # qemu inherits the only writer of the output, so that reading ends when qemu does.
        exec {guest_input}<>"$net_folder/shell.in" {writer}<>"$net_folder/shell.out"
        exec {guest_output}<"$net_folder/shell.out"
        net_spawn "$net_client" agent.log qemu-system-x86_64 -nodefaults -display none -no-reboot \
                -machine q35 -accel tcg -cpu Westmere -m 2G -smp 6,sockets=3,threads=2 \
                -object memory-backend-ram,id=m0,size=1G -numa node,cpus=0-1,memdev=m0 \
                -object memory-backend-ram,id=m1,size=1G -numa node,cpus=2-5,memdev=m1 \
                -device intel-iommu,intremap=on \
                -virtfs local,path=/usr,mount_tag=usr,security_model=none,readonly=on,multidevs=remap \
                -device pxb-pcie,id=node1,bus=pcie.0,bus_nr=128,numa_node=1 \
                -device pcie-root-port,id=bridge,bus=node1 -device igb,bus=bridge,netdev=cable \
                -netdev tap,id=cable,ifname=client0,script=no,downscript=no \
                -serial stdio -serial "pipe:$net_folder/shell" \
                -kernel "$guest_kernel" -initrd "$net_folder/initrd.cpio" \
                -append "console=ttyS0 quiet panic=-1 no_timer_check mitigations=off intel_iommu=on hugepages=256"
        exec {writer}>&-
        guest_await
}

# Prints the output of the guest's command, and returns its status.
guest_await() {
        local line

        while IFS= read -r -t 300 -u "$guest_output" line; do
                [[ $line != *"guest status "* ]] || return "${line##* }"
                printf '%s\n' "$line"
        done
        fail "the guest does not answer"
}

# guest LINE: runs in the guest's one shell, so that variables and jobs stay.
guest() {
        printf '%s\necho "guest status $?"\n' "$1" >&"$guest_input"
        guest_await
}

in_agent() { guest "${*@Q}"; }

# guest_logged PATTERN: waits for such a line of the agent's, and prints it.
guest_logged() {
        guest "until grep -E '$1' /tmp/log; do kill -0 \$agent || break; sleep 1; done; kill -0 \$agent" ||
                fail "the agent ended before it logged: $1"
}

# guest_start_agent LINE: its log also goes to the console, which the script shows when it fails.
guest_start_agent() {
        guest ": >/tmp/log; ($1) </dev/null &>/tmp/log & agent=\$!; tail --pid \$agent -f /tmp/log >/dev/console &"
        guest_logged 'Lictor agent running'
}
