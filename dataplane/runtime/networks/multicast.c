#include "dataplane/runtime/networks/multicast.h"

#include "dataplane/port/port_memory.h"
#include "dataplane/worker/burst.h"
#include "dataplane/worker/worker.h"

// returns  NULL for a host that a reload has just replaced.
static const struct worker_unit *unit_of(const struct worker *w, const struct frame_host *host)
{
        for (const struct worker_unit *u = w->units; u < w->units + w->unit_count; u++)
                if (worker_unit_host(u) == (host->trunk != NULL ? host->trunk->hosts : host))
                        return u;
        return NULL;
}

static uint32_t notice(struct handler *self, const struct frame_host *host, struct burst *b,
                       uint32_t offered)
{
        struct multicast_listener *l = (struct multicast_listener *)self;

        for (; offered != 0; offered &= offered - 1) {
                const struct port_packet *p = &b->packets[__builtin_ctz(offered)];
                struct multicast_query *next = &l->queries[l->pushed % ARRAY_LEN(l->queries)];
                const struct worker_unit *u =
                    p->length > 2 && load_be16(p->data) == 0x3333 ? unit_of(l->worker, host) : NULL;

                if (u == NULL)
                        continue;
                if (mld_parse_query(p->data, p->length, &next->query)) {
                        next->vlan = host->vlan;
                        next->port_index = u->port_index;
                        l->pushed += spsc_ring_push(&l->ring, next);
                } else if (p->data[2] == 0xff) {
                        counter_add(&l->solicited[u->port_index], 1);
                }
        }
        return 0;
}

struct multicast_listener *multicast_listener_create(struct worker *w)
{
        struct multicast_listener *l = port_memory_alloc(sizeof(*l));

        if (l == NULL)
                return NULL;
        l->handler = (struct handler){.take = notice, .is_self_contained = true};
        l->worker = w;
        spsc_ring_init(&l->ring, l->slots, MULTICAST_QUERY_MAX);
        worker_add_handler(w, &l->handler);
        return l;
}

bool multicast_listener_take(struct multicast_listener *listener, struct multicast_query *out)
{
        const struct multicast_query *query = spsc_ring_pop(&listener->ring);

        if (query != NULL)
                *out = *query;
        return query != NULL;
}

void multicast_join(struct multicast_reporter *r, const struct trunk *trunk,
                    const struct ethdev_destination addresses[], size_t count)
{
        r->trunk = trunk;
        r->addresses = addresses;
        r->address_count = count;
        r->kind = MLD_NO_REPORT;
        for (unsigned i = 0; i < trunk->count; i++)
                mld_timer_join(&r->timers[i]);
}

static bool is_in(const struct ethdev_destination *address, uint16_t vlan)
{
        return !address->is_ipv4 && address->vlan == vlan;
}

void multicast_ask(struct multicast_reporter *r, const struct multicast_query *query,
                   uint64_t now_ms, uint32_t random)
{
        for (size_t i = 0; i < r->address_count; i++) {
                if (!is_in(&r->addresses[i], query->vlan) ||
                    !mld_asks_for(&query->query, r->addresses[i].address))
                        continue;
                for (unsigned h = 0; h < r->trunk->count; h++)
                        if (r->trunk->hosts[h].vlan == query->vlan)
                                mld_timer_ask(&r->timers[h], &query->query, now_ms, random);
                return;
        }
}

// returns  whether some VLAN's reports are due. They take turns.
static bool begin_reports(struct multicast_reporter *r, uint64_t now_ms)
{
        for (unsigned i = 0; i < r->trunk->count && r->kind == MLD_NO_REPORT; i++) {
                r->host = (r->host + 1) % r->trunk->count;
                r->kind = mld_timer_step(&r->timers[r->host], now_ms);
                r->next = 0;
        }
        return r->kind != MLD_NO_REPORT;
}

unsigned multicast_write_reports(struct multicast_reporter *r, uint64_t now_ms,
                                 struct frame_announcement out[FRAME_ANNOUNCEMENT_MAX])
{
        unsigned n = 0;

        while (n < FRAME_ANNOUNCEMENT_MAX && r->address_count > 0 && begin_reports(r, now_ms)) {
                const struct frame_host *host = &r->trunk->hosts[r->host];
                const struct ethdev_destination *address = &r->addresses[r->next++];

                if (is_in(address, host->vlan))
                        mld_write_report(host, address->address, r->kind, &out[n++]);
                if (r->next == r->address_count)
                        r->kind = MLD_NO_REPORT;
        }
        return n;
}
