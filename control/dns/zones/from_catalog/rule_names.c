// How names are spelled: by TS 23.003 and 29.303, for SIP, Diameter and ENUM.

#include <errno.h>
#include <stdarg.h>
#include <stdio.h>
#include <strings.h>

#include "control/dns/zones/from_catalog/rule_internal.h"

#define E164_DIGITS_MAX 15u

typedef int (*add_fn)(struct rule *rule, const char *owner);

__attribute__((format(printf, 2, 3))) static void append(char name[RULE_NAME_MAX],
                                                         const char *format, ...)
{
        const size_t length = strlen(name);
        va_list arguments;

        va_start(arguments, format);
        // NOLINTNEXTLINE(clang-analyzer-valist.Uninitialized): va_start is right above
        vsnprintf(name + length, RULE_NAME_MAX - length, format, arguments);
        va_end(arguments);
}

// Make a label and its dot of any text. If it has to be changed, a hash keeps it distinct.
static void append_label(char name[RULE_NAME_MAX], const char *text, size_t length)
{
        char label[DNS_LABEL_MAX] = ""; // one short, for an underscore in front
        bool is_changed = length == 0 || length >= sizeof(label);

        for (size_t i = 0; i < length && i < sizeof(label) - 1; i++) {
                label[i] =
                    (char)(text_is_letter(text[i]) || text_is_digit(text[i]) ? text[i] : '-');
                is_changed |= label[i] != text[i];
        }
        if (is_changed)
                append(name, "%.53s-%08x.", label,
                       (uint32_t)svc_key_hash((const uint8_t *)text, length));
        else
                append(name, "%s.", label);
}

static void append_labels(char name[RULE_NAME_MAX], const char *prefix, const char *text,
                          const char *separator)
{
        do {
                const size_t length = strcspn(text, separator);

                append(name, "%s", prefix);
                append_label(name, text, length);
                text += length;
        } while (*text++ != '\0');
}

// TS 29.303 4.3.2: topon or topoff, one label for the interface, the canonical node name.
void rule_host_name(const struct rule *rule, char out[RULE_NAME_MAX])
{
        const struct catalog_service *service = rule->job->service;
        const char *const *values = rule->values;

        out[0] = '\0';
        if (values[RULE_HOST] != NULL) {
                append(out, "%s", values[RULE_HOST]);
                return;
        }
        if (rule->is_3gpp || values[RULE_TOPOLOGY] != NULL)
                append(out, "%s.",
                       values[RULE_TOPOLOGY] != NULL ? values[RULE_TOPOLOGY] : "topoff");
        if (values[RULE_INTERFACE] != NULL)
                append(out, "%s.", values[RULE_INTERFACE]);
        else
                append_label(out, service->id, strlen(service->id));
        if (values[RULE_NODE] != NULL)
                append(out, "%s.", values[RULE_NODE]);
        else
                append_labels(out, "", service->node, ".");
        append(out, "node");
}

// The labels that clients also ask for without NAPTR (RFC 3263, 4168, 3588, 6408, 6733), or NULL.
static const char *well_known_labels(const char *service)
{
        static const char *const labels[][2] = {
            {"SIP+D2U", "_sip._udp"},
            {"SIP+D2T", "_sip._tcp"},
            {"SIP+D2S", "_sip._sctp"},
            {"SIPS+D2T", "_sips._tcp"},
            {"SIPS+D2S", "_sips._sctp"},
            {"AAA+D2T", "_diameter._tcp"},
            {"AAA+D2S", "_diameter._sctp"},
            {":diameter.tcp", "_diameter._tcp"},
            {":diameter.sctp", "_diameter._sctp"},
            {":diameter.tls.tcp", "_diameters._tcp"},
            {":diameter.dtls.sctp", "_diameters._sctp"},
        };
        const char *protocol = strncasecmp(service, "aaa", 3) == 0 ? strchr(service, ':') : NULL;

        for (size_t i = 0; i < ARRAY_LEN(labels); i++)
                if (text_equal_fold(protocol != NULL ? protocol : service, labels[i][0]))
                        return labels[i][1];
        return NULL;
}

void rule_srv_name(const struct rule *rule, const char *owner, char out[RULE_NAME_MAX])
{
        const char *service = rule->values[RULE_SERVICE], *labels = well_known_labels(service);

        out[0] = '\0';
        if (rule->values[RULE_SRV] != NULL) {
                append(out, "%s", rule->values[RULE_SRV]);
                return;
        }
        if (labels != NULL)
                append(out, "%s.", labels);
        else
                append_labels(out, "_", service, ":");
        // Each Diameter application has its own peers: an HSS is no PCRF.
        if (labels != NULL && strncasecmp(service, "aaa+ap", 6) == 0)
                append(out, "_%.*s.", (int)strcspn(service + 4, ":"), service + 4);
        if (strcmp(owner, "@") == 0)
                out[strlen(out) - 1] = '\0';
        else if (*owner == '*')
                append(out, "_any%s", owner + 1);
        else
                append(out, "%s", owner);
}

static int add_tracking_areas(struct rule *rule, const char *item, add_fn add)
{
        uint16_t first, last;
        const char *end = rule_number(item, &first);

        last = first;
        if (end != NULL && *end == '-')
                end = rule_number(end + 1, &last);
        if (end == NULL || *end != '\0' || last < first)
                return rule_fail(rule, "tac '%.80s' is not like 7, 0x0b12 or 1-20", item);
        for (unsigned code = first; code <= last; code++) {
                char name[RULE_NAME_MAX] = "";

                append(name, "tac-lb%02x.tac-hb%02x.tac", code & 0xFF, code >> 8);
                if (add(rule, name) < 0)
                        return -EINVAL;
        }
        return 0;
}

static int spell_mme(struct rule *rule, const char *item, char name[RULE_NAME_MAX])
{
        uint16_t group, code = 0;
        const char *end = rule_number(item, &group);

        if (end != NULL && *end == ':') {
                end = rule_number(end + 1, &code);
                append(name, "mmec%02x.", code);
        }
        if (end == NULL || *end != '\0' || code > UINT8_MAX)
                return rule_fail(rule, "mme '%.80s' is not GROUP or GROUP:CODE", item);
        append(name, "mmegi%04x.mme", group);
        return 0;
}

// The number is whole, so it takes the place of the digits that the zone's name begins with.
static int spell_number(struct rule *rule, const char *item, char name[RULE_NAME_MAX])
{
        const char *digits = item + (*item == '+'), *domain = rule->zone->name;
        size_t count = strspn(digits, "0123456789");
        const bool is_range = digits[count] == '*';

        if (count == 0 || count > E164_DIGITS_MAX || digits[count + is_range] != '\0')
                return rule_fail(rule, "number '%.80s' is not like +15550100 or +1555*", item);
        if (is_range)
                append(name, "*.");
        while (count > 0)
                append(name, "%c.", digits[--count]);
        while (text_is_digit(domain[0]) && domain[1] == '.')
                domain += 2;
        append(name, "%s", domain);
        if (name[strlen(name) - 1] != '.')
                append(name, ".");
        return 0;
}

static int add_item(struct rule *rule, enum rule_key key, const char *item, add_fn add)
{
        char name[RULE_NAME_MAX] = "";

        switch (key) {
        case RULE_APN:
        case RULE_NODE:
                append(name, "%s.%s", item, key == RULE_APN ? "apn" : "node");
                return add(rule, name);
        case RULE_TAC:
                return add_tracking_areas(rule, item, add);
        case RULE_MME:
                return spell_mme(rule, item, name) < 0 ? -EINVAL : add(rule, name);
        case RULE_NUMBER:
                return spell_number(rule, item, name) < 0 ? -EINVAL : add(rule, name);
        default:
                return add(rule, item);
        }
}

int rule_each_owner(struct rule *rule, add_fn add)
{
        const char *node = rule->values[RULE_NODE];
        char item[RULE_NAME_MAX];

        for (enum rule_key key = RULE_NAME; key <= RULE_NUMBER; key++)
                for (const char *list = rule->values[key]; rule_next_item(&list, item);)
                        if (add_item(rule, key, item, add) < 0)
                                return -EINVAL;
        // TS 29.303 4.3.3: a node's services are found under its canonical name.
        return node != NULL ? add_item(rule, RULE_NODE, node, add) : 0;
}
