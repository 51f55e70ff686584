#include "control/local/probes/next_hops.h"

#include <errno.h>
#include <stdlib.h>
#include <string.h>

#include "control/base/bytes/memory.h"

struct next_hops {
        struct next_hops *next;
        char interface[INTERFACE_NAME_SIZE];
        struct neighbours *table;
};

int next_hops_hold(struct next_hops **list, uv_loop_t *loop, const struct log *log,
                   const struct probe_route *route, struct neighbour **out)
{
        int ret = 0;

        while (*list != NULL && strcmp((*list)->interface, route->interface) != 0)
                list = &(*list)->next;
        if (*list == NULL) {
                *list = memory_get_zeroed(1, sizeof(**list));
                memcpy((*list)->interface, route->interface, sizeof(route->interface));
        }
        if ((*list)->table == NULL)
                ret = neighbours_open(loop, log, (*list)->interface, &(*list)->table);
        if (ret < 0)
                return ret;
        *out = neighbour_hold((*list)->table, &route->next_hop);
        return *out != NULL ? 0 : -ENOMEM;
}

void next_hops_close(struct next_hops *take_list)
{
        for (struct next_hops *hops = take_list, *next; hops != NULL; hops = next) {
                next = hops->next;
                neighbours_close(hops->table);
                free(hops);
        }
}
