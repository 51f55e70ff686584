#ifndef LICTOR_SHM_PEER_MEMORY_H
#define LICTOR_SHM_PEER_MEMORY_H

/** Memory that a vhost-user or memif peer shares by a file. */

#include <stddef.h>
#include <stdint.h>

/* All zeros: nothing is mapped. */
struct peer_mapping {
        uint8_t *start;
        size_t length;
};

/**
 * Map @size bytes at @offset of a file, and keep the file from shrinking if it takes seals.
 * returns  their address, or NULL when the file does not hold them or cannot be mapped.
 */
uint8_t *peer_memory_map(struct peer_mapping *mapping, int fd, uint64_t offset, uint64_t size);

/** Unmap those that are mapped. */
void peer_memory_unmap(struct peer_mapping mappings[], size_t count);

#endif
