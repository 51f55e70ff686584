#ifndef CONTROL_AGENT_AGENT_H
#define CONTROL_AGENT_AGENT_H

/**
 * The agent: every part of one process, as start/ builds them. All members belong to the control
 * thread.
 */

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>
#include <uv.h>

#include "control/agent/task/scheduler.h"
#include "control/base/log/log.h"
#include "control/config/config.h"
#include "control/local/services/local_catalog.h"
#include "control/wire/http_client/client.h"

struct store;
struct acl_resolver;
struct agent_identity;
struct fsm;
struct relay;
struct api_relay_server;
struct consul_service;
struct copies;
struct feed_client;
struct follow;
struct loads;
struct consul_servers;
struct server;
struct members;
struct log_proposer;
struct publisher;
struct leader;
struct local_state;
struct heartbeats;
struct api;
struct grpc_ports;
struct consul_client;
struct drop_report;
struct descriptor_report;
struct loop_meter;
struct notifier;
struct reloading;
struct events;
struct dns_tcp;
struct dns_slow;
struct dns_resolver;
struct dns_max_stale;
struct datacenters;
struct failover_cache;
struct probes;
struct runtime;
struct watches;
struct remote_exec;
struct health_answers;
struct lictor_dataplane;

struct agent;
struct metric;

/* Requests to start/, which builds and ends all parts, from those below it. */
struct agent_control {
        /**
         * Leave the cluster for good, then end the process with status 0.
         * @left    told before the end, with time for an answer to go out; may be NULL.
         * returns  0, or -EALREADY and @left will not be called.
         */
        int (*leave)(struct agent *agent, void (*left)(void *arg), void *arg);
        /**
         * Read the configuration again, in another thread, and take over what may change while
         * running: services and checks, dns_config, node_meta, log_level. A failure changes
         * nothing.
         * @done   called exactly once, perhaps before return. @error  NULL, or the text Consul's
         *         reload endpoint would answer.
         */
        void (*reload)(struct agent *agent, void (*done)(void *arg, const char *error), void *arg);
        /**
         * Gather every figure (agent/metric.h), sorted by name.
         * @out     array of @count, owned by the caller, freed with free().
         * returns  0 or -ENOMEM.
         */
        int (*gather_metrics)(const struct agent *agent, struct metric **out, size_t *count);
};

/* Changes that have met a conflict go one by one, in a queue for each family of calls (call.h). */
enum call_queue { CALL_QUEUE_ACL, CALL_QUEUE_MESH, CALL_QUEUE_COUNT };

struct agent {
        const struct agent_control *control;
        uv_loop_t loop;
        struct config_input input;
        struct config *config; /* the settings in force; replaced by a reload */
        struct log *log;
        struct hosts *hosts;         /* host names to addresses */
        struct tls_files *tls_files; /* read before the loop exists, then handed to tls */
        struct tls_context *tls;
        struct request_limiter *limiter; /* NULL unless this server limits requests */
        struct probes *probes;           /* checks that lcores run */

        struct store *store;
        struct reader *reader;     /* runs long reads of it in threads */
        struct usage_tally *usage; /* counts of it */
        struct turn_queue *turns;  /* wakes watchers and tasks, some in each turn */
        struct fsm *fsm;
        struct acl_resolver *acl_resolver;     /* secrets to identities */
        struct agent_identity *agent_identity; /* NULL with ACLs off */
        struct members *members;               /* gossip */
        struct server *server;                 /* NULL for a client */
        struct feed_client *feed_client;       /* the copy of the catalog; NULL for a server */
        struct copies *copies;                 /* that one, and those of parts */
        struct follow *follow;                 /* with -follow, in place of the four above */
        struct relay *relay;                   /* calls to servers elsewhere */
        struct consul_client *federation;      /* a server's calls to Consul's datacenters */
        struct loads *loads;                   /* NULL until one is heard of */
        struct consul_servers *consul_servers; /* a client's side of Consul's; NULL for a server */
        struct api_relay_server *serving;      /* of others' calls; NULL for a client */
        struct consul_service *consul;         /* Consul's RPC; NULL for a client */
        struct log_proposer *proposer;         /* every change goes through it */
        struct lictor_dataplane *dataplane;
        struct publisher *publisher;
        struct zones *zones; /* dns_config.zones */
        struct runtime *runtime;
        struct leader *leader;                    /* timers of sessions and tombstones */
        struct local_store_catalog local_catalog; /* what local compares itself with */
        struct local_state *local;
        struct heartbeats *heartbeats;
        struct events *events;
        struct connect *connect; /* certificates of the service mesh */
        json_t *enrollment;      /* of auto_encrypt or auto_config, at the start */
        struct api *api;
        struct grpc_ports *grpc_ports; /* NULL while none is open */
        struct dns_tcp *dns_tcp;
        struct dns_slow *dns_slow;
        struct dns_resolver *dns_resolver;
        struct dns_max_stale *dns_max_stale;
        struct failover_cache *failover_cache;
        struct datacenters *datacenters; /* others that are in use */
        struct http_target own_api;      /* where its HTTP API is; an empty URL without one */
        struct http_client *http_client; /* requests of its own */
        struct watches *watches;         /* `watches` of the configuration */
        struct remote_exec *remote_exec;
        struct health_answers *health_answers;
        struct task_scheduler scheduler;
        struct call *last_queued_calls[CALL_QUEUE_COUNT];
        LIST_HEAD(call_job_head, call_job) call_jobs; /* that other calls may join */
        bool mesh_bootstrapping; /* config_entries.bootstrap is yet to be applied */

        char node_id[37];  /* UUID text */
        uint64_t start_ms; /* uv_now at start */
        int64_t start_unix_s;
        int data_dir_lock; /* descriptor; -1 without data_dir */
        int exit_status;
        bool started;  /* every part runs */
        bool joined;   /* another member of the datacenter, or itself by its address */
        bool leaving;  /* it ends once routers, and perhaps the cluster, have been told */
        bool stopping; /* agent_shutdown was called */
        bool retired;  /* only DNS still runs, until a successor takes over */
        void (*left)(void *arg);
        void *left_arg;
        bool loop_open;
        bool handles_open; /* the signals and the timers */
        bool pid_file_written;
        uv_signal_t signals[4]; /* SIGHUP, SIGTERM, SIGINT, SIGUSR1 */
        uv_timer_t report_timer, end_timer, catch_up_timer;
        bool catching_up; /* it has been asked whether the store has caught up */
        struct drop_report *drop_report;
        struct descriptor_report *descriptor_report;
        struct reloading *reloading;        /* the reload under way, and those that wait for it */
        struct periodic_job *periodic_jobs; /* a list */
        struct loop_meter *loop_meter;
        struct telemetry *telemetry;
        struct upgrade *upgrade;
        struct notifier *notifier; /* NULL without a service manager */
};

/** Whether servers of a datacenter are known that calls may be sent to. */
bool agent_knows_datacenter(const struct agent *agent, const char *datacenter);

/** Whether a datacenter is reached by Consul's RPC alone. @datacenter  "": this agent's own. */
bool agent_asks_consul(const struct agent *agent, const char *datacenter);

/** Whether servers of a datacenter are known, failed ones included. */
bool agent_remembers_datacenter(const struct agent *agent, const char *datacenter);

/** The address /v1/status/leader names, "127.0.0.1:8300"; "" while there is no leader. */
const char *agent_leader_address(const struct agent *agent);

#endif
