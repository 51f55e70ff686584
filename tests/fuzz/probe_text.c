// Any bytes on the health port: an incomplete request stays as it came, and every reply fits.

#include <stdlib.h>
#include <string.h>

#include "control/agent/lb_health/probe_text.h"
#include "control/base/bytes/memory.h"

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size);

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
        const size_t length = size < PROBE_REQUEST_MAX ? size : PROBE_REQUEST_MAX;
        char *text = memcpy(memory_get(length), data, length), reply[PROBE_REPLY_MAX];
        const struct probe_request request = probe_request_parse(text, length);
        const struct health_selector *s = &request.selector;
        struct reflect_health health = {0};

        if (request.status == PROBE_VALID) {
                health = (struct reflect_health){(uint8_t)(size % REFLECT_STATE_COUNT), 100};
                if (*s->service == '\0' ||
                    strlen(s->service) + strlen(s->node) + strlen(s->id) >= length)
                        abort();
        }
        if (request.status == PROBE_INCOMPLETE
                ? memcmp(text, data, length) != 0
                : probe_reply_write(&request, health, reply) >= sizeof(reply))
                abort();
        free(text);
        return 0;
}
