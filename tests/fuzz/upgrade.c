// Arbitrary bytes as a message of an upgrade: what is accepted is written the same again.

#include <stdlib.h>
#include <string.h>

#include "control/start/upgrade/message.h"

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size);

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
        uint8_t head[UPGRADE_HEAD_BYTES + UPGRADE_NAME_MAX];
        struct upgrade_message message;
        size_t length;

        if (upgrade_message_parse(data, size, &message) < 0)
                return 0;
        length = upgrade_message_head(&message, head);
        if (length + message.body_length != size || message.body != data + length ||
            memcmp(head, data, length) != 0)
                abort();
        return 0;
}
