#include "control/dns/recursor_servers.h"

#include <errno.h>
#include <stdlib.h>
#include <string.h>

#define REFRESH_MS 1000u // within its time to live a name is answered from the cache
#define WARNING_MS 60000u

const union name_address *recursor_pick_address(const struct host_answer *answer)
{
        if (answer->error < 0 || answer->count == 0)
                return NULL;
        for (uint32_t i = 0; i < answer->count; i++)
                if (answer->addresses[i].any.sa_family == AF_INET)
                        return &answer->addresses[i];
        return &answer->addresses[0];
}

static void on_found(void *arg, const struct host_answer *answer)
{
        struct recursor_server *server = arg;
        const union name_address *address = recursor_pick_address(answer);
        uint64_t now_ms = uv_now(server->all->loop), suppressed;
        char text[HOSTS_FAILURE_MAX];

        server->lookup = NULL;
        server->refresh_ms = now_ms + REFRESH_MS;
        if (address != NULL) {
                server->address = *address;
                server->has_address = true;
        } else if (server->all->log != NULL &&
                   log_limit_allow(&server->warnings, now_ms, &suppressed)) {
                log_warn(server->all->log, "agent.dns", "cannot resolve a recursor: %s",
                         hosts_failure(server->host, answer->error, text));
        }
}

static void refresh(struct recursor_server *server)
{
        if (server->host[0] != '\0' && server->lookup == NULL &&
            uv_now(server->all->loop) >= server->refresh_ms)
                server->lookup =
                    hosts_find(server->all->hosts, server->host, server->port, 0, on_found, server);
}

const struct sockaddr *recursor_server_address(struct recursor_server *server)
{
        refresh(server);
        return server->has_address ? &server->address.any : NULL;
}

static void clear(struct recursor_servers *all)
{
        for (size_t i = 0; i < all->count; i++)
                hosts_cancel(all->items[i].lookup);
        free(all->items);
        all->items = NULL;
        all->count = 0;
}

// A reload while name servers are down must not lose an address.
static void inherit_address(struct recursor_server *server)
{
        for (size_t i = 0; i < server->all->count && !server->has_address; i++) {
                const struct recursor_server *old = &server->all->items[i];

                if (old->port == server->port && strcmp(old->host, server->host) == 0) {
                        server->address = old->address;
                        server->has_address = old->has_address;
                }
        }
}

int recursor_servers_set(struct recursor_servers *all, const struct recursor_config *config)
{
        struct recursor_server *items = calloc(config->server_count + 1, sizeof(*items));

        if (items == NULL || (all->hosts == NULL && hosts_create(all->loop, &all->hosts) < 0)) {
                free(items);
                return -ENOMEM;
        }
        for (size_t i = 0; i < config->server_count; i++) {
                struct recursor_server *server = &items[i];

                server->all = all;
                server->warnings.interval_ms = WARNING_MS;
                memcpy(&server->address, &config->servers[i], sizeof(server->address));
                memcpy(server->host, config->hosts[i], sizeof(server->host));
                server->port = ntohs(server->address.four.sin_port);
                server->has_address = server->host[0] == '\0';
                inherit_address(server);
                refresh(server);
        }
        clear(all);
        all->items = items;
        all->count = config->server_count;
        if (config->log != NULL)
                all->log = config->log;
        return 0;
}

void recursor_servers_fini(struct recursor_servers *all)
{
        clear(all);
        hosts_destroy(all->hosts);
        all->hosts = NULL;
}
