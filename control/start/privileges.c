#include "control/start/privileges.h"

#include <errno.h>
#include <fcntl.h>
#include <linux/capability.h>
#include <sys/resource.h>
#include <sys/syscall.h>
#include <unistd.h>

#include "control/config/settings.h"
#include "dataplane/port/ethdev/device_backing.h"
#include "dataplane/runtime/networks/network_config.h"

#define CAP(name) (UINT64_C(1) << CAP_##name)
#define FOR_XDP                                                                                    \
        (CAP(NET_ADMIN) | CAP(NET_RAW) | CAP(BPF) | CAP(PERFMON) | CAP(IPC_LOCK) | CAP(SYS_ADMIN))
// DPDK reads physical addresses from /proc/self/pagemap, and pins memory for DMA.
#define FOR_HARDWARE                                                                               \
        (FOR_XDP | CAP(SYS_RAWIO) | CAP(DAC_READ_SEARCH) | CAP(SYS_NICE) | CAP(SYS_RESOURCE))

static uint64_t needed_by_device(const char *device)
{
        static const struct {
                const char *driver;
                uint64_t needed;
        } drivers[] = {
            {"null", 0},
            {"ring", 0},
            {"memif", 0},
            {"vhost", 0},
            {"virtio_user", CAP(NET_ADMIN)},
            {"tap", CAP(NET_ADMIN)},
            {"pcap", CAP(NET_ADMIN) | CAP(NET_RAW)},
            {"af_packet", CAP(NET_ADMIN) | CAP(NET_RAW) | CAP(IPC_LOCK)},
            {"af_xdp", FOR_XDP},
        };

        for (size_t i = 0; i < ARRAY_LEN(drivers); i++)
                if (device_has_driver(device, drivers[i].driver))
                        return drivers[i].needed;
        return FOR_HARDWARE;
}

static uint64_t needed_by_port(const struct runtime_port_config *port)
{
        uint64_t needed = port->bond.member_count == 0 ? needed_by_device(port->device) : 0;
        struct network network;

        for (size_t i = 0; i < port->bond.member_count; i++)
                needed |= needed_by_device(port->bond.members[i]);
        for (size_t i = 0; network_config_get(port, i, &network); i++)
                if (network.interface[0] != '\0')
                        needed |= CAP(NET_ADMIN);
        return needed;
}

static bool has_low_port(const struct config *config)
{
        const char *name;
        json_t *port;

        json_object_foreach(json_object_get(config->merged, "ports"), name, port)
        {
                if (json_integer_value(port) > 0 && json_integer_value(port) < IPPORT_RESERVED)
                        return true;
        }
        return false;
}

// ICMP checks may be registered at any time, and fall back to raw sockets.
static bool has_ping_sockets(void)
{
        const int fd = socket(AF_INET, SOCK_DGRAM | SOCK_CLOEXEC, IPPROTO_ICMP);

        return fd >= 0 && close(fd) == 0;
}

static uint64_t needed_by(const struct config *config)
{
        const struct runtime_config *dataplane = &config->dataplane;
        uint64_t needed = dataplane->driver == RUNTIME_AUTO ? FOR_XDP : 0;

        for (size_t i = 0; i < dataplane->port_count; i++)
                needed |= needed_by_port(&dataplane->ports[i]);
        if (has_low_port(config))
                needed |= CAP(NET_BIND_SERVICE);
        if (!has_ping_sockets())
                needed |= CAP(NET_RAW);
        if (config->unix_user != CONFIG_UNIX_KEEP || config->unix_group != CONFIG_UNIX_KEEP)
                needed |= CAP(CHOWN) | CAP(FOWNER);
        return needed;
}

// An empty inheritable set empties the ambient one, too.
static int keep_only(uint64_t kept)
{
        struct __user_cap_header_struct header = {.version = _LINUX_CAPABILITY_VERSION_3};
        struct __user_cap_data_struct sets[_LINUX_CAPABILITY_U32S_3] = {0};

        if (syscall(SYS_capget, &header, sets) < 0)
                return -errno;
        // A system call filter may forbid capset to a process that has nothing to drop.
        if ((sets[0].permitted | sets[1].permitted) == 0)
                return 0;
        for (unsigned i = 0; i < ARRAY_LEN(sets); i++) {
                sets[i].permitted &= (uint32_t)(kept >> 32 * i);
                sets[i].effective = sets[i].permitted;
                sets[i].inheritable = 0;
        }
        return syscall(SYS_capset, &header, sets) < 0 ? -errno : 0;
}

// Dumps that are piped to a program heed no size limit but 1; where that cannot be set, the filter
// leaves all memory out.
static void forbid_core_dumps(void)
{
        const int filter = open("/proc/self/coredump_filter", O_WRONLY | O_CLOEXEC);

        (void)setrlimit(RLIMIT_CORE, &(struct rlimit){1, 1});
        if (filter < 0)
                return;
        (void)!write(filter, "0", 1);
        close(filter);
}

void privileges_limit_dumps(const struct config *config)
{
        if (!setting_bool(config->merged, "enable_debug", config->dev_mode))
                forbid_core_dumps();
}

int privileges_drop(const struct config *config)
{
        privileges_limit_dumps(config);
        return geteuid() == 0 ? 0 : keep_only(needed_by(config));
}
