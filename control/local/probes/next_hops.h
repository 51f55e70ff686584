#ifndef CONTROL_LOCAL_PROBES_NEXT_HOPS_H
#define CONTROL_LOCAL_PROBES_NEXT_HOPS_H

// The neighbour tables of the interfaces that probes have used. Control thread only.

#include "control/local/probes/neighbours.h"
#include "control/local/probes/probe_route.h"

struct next_hops; // a list; NULL is the empty one

/** neighbour_hold() in the table of the route's interface. returns  0 or a negative errno. */
int next_hops_hold(struct next_hops **list, uv_loop_t *loop, const struct log *log,
                   const struct probe_route *route, struct neighbour **out);

/** After all were released. */
void next_hops_close(struct next_hops *take_list);

#endif
