#include "control/base/hosts/answer.h"

#include <stdlib.h>
#include <string.h>

struct host_answer *host_answer_copy(const struct host_answer *answer, uint16_t port)
{
        size_t size = sizeof(*answer) + answer->count * sizeof(answer->addresses[0]);
        struct host_answer *copy = malloc(size);

        if (copy == NULL)
                return NULL;
        memcpy(copy, answer, size);
        for (uint32_t i = 0; i < copy->count; i++) {
                if (copy->addresses[i].any.sa_family == AF_INET6)
                        copy->addresses[i].six.sin6_port = htons(port);
                else
                        copy->addresses[i].four.sin_port = htons(port);
        }
        return copy;
}

void host_answer_alternate(struct host_answer *answer)
{
        union name_address *addresses = answer->addresses, other;

        for (uint32_t i = 1; i < answer->count; i++) {
                uint32_t at = i;

                while (at < answer->count &&
                       addresses[at].any.sa_family == addresses[i - 1].any.sa_family)
                        at++;
                if (at == answer->count)
                        return;
                other = addresses[at];
                memmove(&addresses[i + 1], &addresses[i], (at - i) * sizeof(other));
                addresses[i] = other;
        }
}
