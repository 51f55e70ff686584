#include "control/dns/question.h"

#include <string.h>

// Labels [begin, end) of a key as text. @out  room for DNS_NAME_MAX.
static bool join_labels(const uint8_t *label, size_t begin, size_t end, char *out)
{
        size_t used = 0;

        for (size_t len = begin; len < end; len += label[len] + 1u) {
                // A dot or NUL inside a label would read as the end of it.
                if (memchr(label + len + 1, '.', label[len]) != NULL ||
                    memchr(label + len + 1, '\0', label[len]) != NULL)
                        return false;
                if (used > 0)
                        out[used++] = '.';
                memcpy(out + used, label + len + 1, label[len]);
                used += label[len];
        }
        out[used] = '\0';
        return true;
}

bool dns_question_name(const struct dns_query *query, struct publisher_name *out)
{
        const uint8_t *labels = query->text + DNS_QUERY_NAME;
        size_t end, last = 0;

        if ((query->action != DNS_LOOK_UP && query->action != DNS_SAY_CONNECT) ||
            query->kind > DNS_KIND_NODE)
                return false;
        end = query->key_length - 1u;
        if (query->kind != DNS_KIND_SERVICE) {
                out->kind = query->kind == DNS_KIND_NODE ? PUBLISHER_NODE : PUBLISHER_QUERY;
                return join_labels(labels, 0, end, out->name);
        }
        // The last label is the service's name, all before it one tag, which may have dots.
        while (last + labels[last] + 1u < end)
                last += labels[last] + 1u;
        out->kind = query->action == DNS_SAY_CONNECT ? PUBLISHER_MESH : PUBLISHER_SERVICE;
        return join_labels(labels, last, end, out->name) && join_labels(labels, 0, last, out->tag);
}

bool dns_question_datacenter(const struct dns_query *query, char out[64])
{
        const uint8_t *label;

        if (query->action != DNS_SAY_ELSEWHERE)
                return false;
        label = dns_query_datacenter(query);
        memcpy(out, label + 1, label[0]);
        out[label[0]] = '\0';
        return memchr(out, '\0', label[0]) == NULL;
}
