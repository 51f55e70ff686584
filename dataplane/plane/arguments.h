#ifndef LICTOR_PLANE_ARGUMENTS_H
#define LICTOR_PLANE_ARGUMENTS_H

/** Defaults and NULL checks of the public functions, so that the code below them needs neither. */

#include "lictor/dataplane.h"

/** The zone with the defaults that lictor/dataplane.h names. @zone  may be NULL. */
struct lictor_zone plane_zone_with_defaults(const struct lictor_zone *zone);

/** Whether the argument and every pointer in it that may not be NULL is set. */
bool plane_service_is_complete(const struct lictor_service *service);
bool plane_nodes_are_complete(const struct lictor_node nodes[], size_t count);

#endif
