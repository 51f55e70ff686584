#ifndef CONTROL_AGENT_DOCTOR_DOCTOR_H
#define CONTROL_AGENT_DOCTOR_DOCTOR_H

/**
 * Whether a host suits an agent's configuration. Facts are gathered in plain values,
 * which borrow nothing, and then judged by pure functions.
 */

#include <limits.h>

#include "control/config/config.h"
#include "dataplane/port/ethdev/device/cards.h"
#include "dataplane/port/ethdev/device_backing.h"

#define DOCTOR_LISTENERS_MAX 64u
#define DOCTOR_DEVICES_MAX   32u
#define DOCTOR_HOSTS_MAX     8u
#define DOCTOR_FILES_MAX     32u

struct agent;

/* A device on the PCI bus or VMBus. */
struct doctor_card {
        const struct card *known; /* static; NULL: it is not */
        char address[DEVICE_NAME_MAX];
        char file[64];   /* in /dev, with vfio or uio */
        bool is_denied;  /* that file, or the card's registers in sysfs */
        bool is_noiommu; /* bound to vfio in its mode without an IOMMU */
        bool lacks_library, lacks_intx, lacks_verbs;
};

/* The device of a DPDK port, or a member of its bond. */
struct doctor_device {
        char name[256];        /* with its devargs */
        unsigned port, member; /* positions in the settings */
        unsigned mtu;          /* the least of its networks; 0: the device's */
        bool is_pci, is_vmbus, is_lacp, has_exception;
        bool is_missing;        /* the PCI device, or the kernel interface below a virtual one */
        char kernel_driver[32]; /* of a PCI device */
        struct doctor_card card;
        struct runtime_port_status status; /* of a running agent */
};

/* An Ethernet interface with a DNS address. */
struct doctor_interface {
        char name[16], driver[32];
        unsigned mtu;
};

struct doctor_listener {
        const char *name; /* static; its key in `ports` */
        struct sockaddr_storage address;
        bool has_tcp, has_udp;
        int error;          /* errno of binding it, unless the agent runs */
        unsigned free_port; /* instead of one in use; 0: none was found */
};

/* A host that the settings name. */
struct doctor_host {
        char name[256];
        int error; /* of getaddrinfo() */
        uint64_t lookup_ms;
};

/* A file that the agent reads, or a folder of them. */
struct doctor_file {
        char path[512];
        bool is_settings;   /* of a folder only *.hcl and *.json count */
        char problem[1024]; /* "": it can be read */
};

enum doctor_token {
        DOCTOR_TOKEN_UNJUDGED,
        DOCTOR_TOKEN_GOOD,
        DOCTOR_TOKEN_WEAK,
        DOCTOR_TOKEN_INVALID
};

struct doctor_facts {
        /* From the settings. */
        char node[256], datacenter[256], domain[256], advertised[64];
        char data_dir[PATH_MAX], config_dir[PATH_MAX]; /* "" without one */
        bool is_server, is_own_recursor;
        enum runtime_driver driver;
        unsigned socket_workers, lcore_count, last_lcore;
        unsigned long huge_wanted_mb;
        struct config_listen dns;
        struct doctor_device devices[DOCTOR_DEVICES_MAX];
        struct doctor_listener listeners[DOCTOR_LISTENERS_MAX];
        struct doctor_host hosts[DOCTOR_HOSTS_MAX];
        size_t device_count, listener_count, host_count;
        struct doctor_file files[DOCTOR_FILES_MAX];
        size_t file_count;
        char user[64];      /* who is to read them; "": this process */
        bool is_rebindable; /* HTTP has no allowed_hosts, and serves callers without a token */

        /* From a running agent. */
        bool is_running, has_leader;
        bool is_copy_refused; /* so a client cannot tell whether there is a leader */
        unsigned server_count, servers_alive; /* voters; on a client, the servers in gossip */
        enum doctor_token dns_token, agent_token;
        struct runtime_choice choices[RUNTIME_PORT_MAX];
        size_t choice_count;

        /* From the process. */
        char program[PATH_MAX];
        bool is_service; /* of systemd */
        uint64_t capabilities, files_max, files_open, locked_max;
        unsigned cpu_count, cpu_quota_milli;

        /* From the host. */
        unsigned kernel; /* major * 1000 + minor */
        bool has_iommu, lacks_noiommu_mode, has_transparent_huge_pages;
        unsigned long huge_free_mb, huge_pages_advised, receive_buffer_max;
        enum { DOCTOR_CLOCK_UNKNOWN, DOCTOR_CLOCK_FREE, DOCTOR_CLOCK_SYNCHRONIZED } clock;
        char clock_source[32];
        bool has_tsc;
        struct {
                int error; /* errno of writing */
                bool is_volatile;
                uint64_t free_mb, median_sync_us, longest_sync_us;
        } disk;
        struct doctor_interface interfaces[RUNTIME_PORT_MAX];
        size_t interface_count;
        struct doctor_interface gossip; /* has the advertised address; no name: none has */
        char name_server[64];           /* the first of resolv.conf */
        char forwarder_file[256];       /* of a local resolver, with the domain in it */
};

/** returns  facts from the settings, to be freed with free(); NULL without memory. */
struct doctor_facts *doctor_facts_create(const struct config *config,
                                         const struct config_input *input);

/** Add what a running agent knows. context  its control thread. */
void doctor_add_agent(struct doctor_facts *facts, const struct agent *agent);

/** Add the process and the host. context  any thread that may wait for disks and name servers. */
void doctor_gather_facts(struct doctor_facts *facts);

/** returns  the report; NULL without memory. */
json_t *doctor_apply_rules(const struct doctor_facts *facts);

#endif
