#include "control/start/upgrade/message.h"

#include <errno.h>
#include <string.h>

#include "lictor/bytes.h"

#define MAGIC 0x4c55u // "LU"

enum { VERSION_AT = 2, TYPE_AT = 3, NUMBER_AT = 4, NAME_LENGTH_AT = 8 };

size_t upgrade_message_head(const struct upgrade_message *message,
                            uint8_t out[UPGRADE_HEAD_BYTES + UPGRADE_NAME_MAX])
{
        const uint8_t name_length = (uint8_t)strlen(message->name);

        store_be16(out, MAGIC);
        out[VERSION_AT] = UPGRADE_VERSION;
        out[TYPE_AT] = message->type;
        store_be32(out + NUMBER_AT, message->number);
        out[NAME_LENGTH_AT] = name_length;
        memcpy(out + UPGRADE_HEAD_BYTES, message->name, name_length);
        return UPGRADE_HEAD_BYTES + name_length;
}

int upgrade_message_parse(const uint8_t *bytes, size_t length, struct upgrade_message *out)
{
        size_t body_at;

        if (length < UPGRADE_HEAD_BYTES || load_be16(bytes) != MAGIC)
                return -EBADMSG;
        if (bytes[VERSION_AT] != UPGRADE_VERSION)
                return -EPROTONOSUPPORT;
        body_at = UPGRADE_HEAD_BYTES + bytes[NAME_LENGTH_AT];
        if (body_at > length || length - body_at > UPGRADE_BODY_MAX ||
            memchr(bytes + UPGRADE_HEAD_BYTES, 0, bytes[NAME_LENGTH_AT]) != NULL)
                return -EBADMSG;
        *out = (struct upgrade_message){.type = bytes[TYPE_AT],
                                        .number = load_be32(bytes + NUMBER_AT),
                                        .body = bytes + body_at,
                                        .body_length = length - body_at};
        memcpy(out->name, bytes + UPGRADE_HEAD_BYTES, bytes[NAME_LENGTH_AT]);
        return 0;
}
