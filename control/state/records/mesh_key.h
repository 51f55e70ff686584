#ifndef LICTOR_RECORDS_MESH_KEY_H
#define LICTOR_RECORDS_MESH_KEY_H

/**
 * The first part of the key by which proxies and native instances are indexed: the name of the
 * service whose traffic they take, up to the first byte that JSON may escape. So the store needs no
 * JSON parser, and readers tell the rare names with the same beginning apart.
 */

#include "control/state/records/records.h"

#define MESH_KEY_SIZE 64

/** The part for a service's name. */
void mesh_key_of_name(const char *name, char out[MESH_KEY_SIZE]);

/** The part for an instance. returns  false if it is certainly not in the mesh. */
bool mesh_key_of_instance(const struct catalog_service *instance, char out[MESH_KEY_SIZE]);

#endif
