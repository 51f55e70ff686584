#include <stdlib.h>
#include <string.h>

#include "control/base/bytes/memory.h"
#include "control/state/mesh/intentions/intentions.h"

#define PEER_PREFIX "peer:"
#define PARTS_MAX   3

static void put_part(json_t *out, const char *member, const char *text, size_t len)
{
        char *copy = memory_get_zeroed(len + 1, 1);

        memcpy(copy, text, len);
        mesh_put_text(out, member, copy);
        free(copy);
}

const char *intention_parse_name(const char *text, enum intention_side side, json_t *out)
{
        static const char *const members[][PARTS_MAX] = {
            [INTENTION_SOURCE] = {"SourceName", "SourceNS", "SourcePartition"},
            [INTENTION_PEERED_SOURCE] = {"SourceName", "SourceNS", "SourcePartition"},
            [INTENTION_DESTINATION] = {"DestinationName", "DestinationNS", "DestinationPartition"},
            [INTENTION_MATCHED] = {"Name", "Namespace", "Partition"},
        };
        bool is_peer = strncmp(text, PEER_PREFIX, strlen(PEER_PREFIX)) == 0;
        size_t count = 1;

        for (const char *at = text; *at != '\0'; at++)
                count += *at == '/';
        if (is_peer && side != INTENTION_PEERED_SOURCE)
                return "cannot specify a peer here";
        if (is_peer && count == 1)
                return "need to specify the service name as well";
        if (count > PARTS_MAX)
                return "input can contain at most two '/'";
        for (text += is_peer ? strlen(PEER_PREFIX) : 0; count-- > 0; is_peer = false) {
                size_t len = strcspn(text, "/");

                put_part(out, is_peer ? "SourcePeer" : members[side][count], text, len);
                text += len + 1;
        }
        return NULL;
}
