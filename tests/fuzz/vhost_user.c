// Arbitrary bytes as a vhost-user front-end's messages, each behind its number of descriptors.

#include <string.h>

#include "dataplane/virtio/vhost_session.h"

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size);

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
        static _Alignas(16) uint8_t file[4096];
        struct vhost_session session = {.offered = UINT64_MAX};
        struct virtqueue queue;

        memset(file, 0, sizeof(file));
        while (size > 0 && vhost_message_length(data + 1, size - 1) < size) {
                const size_t length = 1 + vhost_message_length(data + 1, size - 1);
                const struct vhost_step step = vhost_session_step(&session, data + 1, data[0]);

                if (step.kind == VHOST_END)
                        return 0;
                for (unsigned i = 0; i < session.memory.region_count; i++) {
                        struct guest_region *region = &session.memory.regions[i];

                        if (region->size > sizeof(file))
                                return 0;
                        region->host = file + sizeof(file) - region->size;
                }
                if (vhost_session_queue(&session, step.ring, &queue))
                        (void)virtqueue_take_signal(&queue, true);
                data += length;
                size -= length;
        }
        return 0;
}
