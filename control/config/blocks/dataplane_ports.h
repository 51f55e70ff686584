#ifndef LICTOR_BLOCKS_DATAPLANE_PORTS_H
#define LICTOR_BLOCKS_DATAPLANE_PORTS_H

// dataplane.ports, for the files of this folder.

#include "control/config/internal.h"

/** After the driver is set. returns  0 or -ENOMEM; faults are added to the build's errors. */
int build_dataplane_ports(struct build *build, struct runtime_config *dataplane);
void config_ports_fini(struct runtime_config *dataplane);

/** Exchange the ports that differ only in what a reload changes. */
void config_swap_ports(struct runtime_config *running, struct runtime_config *fresh);

/** Copy a list of strings, to be freed also after a failure. returns  0 or -ENOMEM. */
int config_strings_copy(const json_t *list, const char *const **out, size_t *count);
void config_strings_free(const char *const *strings, size_t count);

#endif
