// A rule's words: which go together, and their defaults.

#include <errno.h>
#include <stdio.h>
#include <stdlib.h>
#include <strings.h>

#include "control/dns/zones/from_catalog/rule_internal.h"

#define BLANKS       " \t\r\n"
#define DEFAULT_RANK 100u

static const char *const keys[RULE_KEY_COUNT] = {
    [RULE_NAME] = "name",         [RULE_APN] = "apn",       [RULE_TAC] = "tac",
    [RULE_MME] = "mme",           [RULE_NUMBER] = "number", [RULE_SERVICE] = "service",
    [RULE_FLAG] = "flag",         [RULE_ORDER] = "order",   [RULE_PREFERENCE] = "preference",
    [RULE_REGEXP] = "regexp",     [RULE_SRV] = "srv",       [RULE_PRIORITY] = "priority",
    [RULE_PORT] = "port",         [RULE_NODE] = "node",     [RULE_INTERFACE] = "interface",
    [RULE_TOPOLOGY] = "topology", [RULE_HOST] = "host",     [RULE_ADDRESS] = "address",
    [RULE_ZONE] = "zone",
};

const char *rule_number(const char *text, uint16_t *out)
{
        char *end;
        const unsigned long value = strtoul(text, &end, strncasecmp(text, "0x", 2) == 0 ? 16 : 10);

        *out = (uint16_t)value;
        return text_is_digit(*text) && value <= UINT16_MAX ? end : NULL;
}

bool rule_next_item(const char **list, char out[RULE_NAME_MAX])
{
        size_t length;

        if (*list == NULL)
                return false;
        length = strcspn(*list, ",");
        snprintf(out, RULE_NAME_MAX, "%.*s", (int)length, *list);
        *list = (*list)[length] == ',' ? *list + length + 1 : NULL;
        return true;
}

static int split(struct rule *rule, const char *text)
{
        char *rest;

        if (strlen(text) > RULE_TEXT_MAX)
                return rule_fail(rule, "a rule has at most %u characters", RULE_TEXT_MAX);
        for (const char *at = text; *at != '\0'; at++)
                if (!text_is_space(*at) && (*at < ' ' || *at > '~' || *at == '"'))
                        return rule_fail(rule, "a rule is printable ASCII without quotes");
        memcpy(rule->text, text, strlen(text) + 1);
        for (char *word = strtok_r(rule->text, BLANKS, &rest); word != NULL;
             word = strtok_r(NULL, BLANKS, &rest)) {
                char *value = strchr(word, '=');
                unsigned key = 0;

                if (value == NULL || value[1] == '\0')
                        return rule_fail(rule, "'%.80s' is not KEY=VALUE", word);
                *value++ = '\0';
                while (key < RULE_KEY_COUNT && !text_equal_fold(word, keys[key]))
                        key++;
                if (key == RULE_KEY_COUNT)
                        return rule_fail(rule, "unknown key '%.80s'", word);
                if (rule->values[key] != NULL)
                        return rule_fail(rule, "%s is given twice", word);
                rule->values[key] = value;
        }
        return 0;
}

// returns  the first key of a range that is given, or NULL.
static const char *given(const struct rule *rule, enum rule_key first, enum rule_key last)
{
        for (unsigned key = first; key <= last; key++)
                if (rule->values[key] != NULL)
                        return keys[key];
        return NULL;
}

static int forbid(struct rule *rule, enum rule_key first, enum rule_key last, const char *when)
{
        const char *key = given(rule, first, last);

        return key != NULL ? rule_fail(rule, "%s has no meaning %s", key, when) : 0;
}

static int set_number(struct rule *rule, enum rule_key key, unsigned fallback, uint16_t *out)
{
        const char *end = "";

        *out = (uint16_t)fallback;
        if (rule->values[key] != NULL)
                end = rule_number(rule->values[key], out);
        if (end == NULL || *end != '\0')
                return rule_fail(rule, "%s must be a number from 0 to 65535", keys[key]);
        return 0;
}

static int set_flag(struct rule *rule)
{
        const char *flag = rule->values[RULE_FLAG], *regexp = rule->values[RULE_REGEXP];

        if (flag == NULL)
                flag = regexp != NULL ? "u" : rule->port != 0 ? "s" : "a";
        rule->flag = (char)text_lower_byte((uint8_t)*flag);
        if (flag[1] != '\0' || strchr("asu", rule->flag) == NULL)
                return rule_fail(rule, "flag must be a, s or u");
        if ((rule->flag == 'u') != (regexp != NULL))
                return rule_fail(rule, "flag u and regexp go together");
        if (rule->flag == 'u')
                return forbid(rule, RULE_SRV, RULE_ADDRESS, "with a regexp");
        if (rule->flag == 'a')
                return forbid(rule, RULE_SRV, RULE_PORT, "with flag a");
        return rule->port == 0 ? rule_fail(rule, "flag s needs a port") : 0;
}

static int check_service(struct rule *rule)
{
        const char *service = rule->values[RULE_SERVICE];

        for (const char *at = service; *at != '\0'; at++)
                if (!text_is_letter(*at) && !text_is_digit(*at) && strchr("+-.:_", *at) == NULL)
                        return rule_fail(rule, "service cannot have the character '%c'", *at);
        rule->is_3gpp = strncasecmp(service, "x-3gpp-", 7) == 0;
        if (given(rule, RULE_NAME, RULE_NUMBER) == NULL && rule->values[RULE_NODE] == NULL)
                return rule_fail(rule, "name, apn, tac, mme, number or node is missing");
        return 0;
}

static int check_host(struct rule *rule)
{
        const char *topology = rule->values[RULE_TOPOLOGY],
                   *interface = rule->values[RULE_INTERFACE];

        if (topology != NULL && strcmp(topology, "topon") != 0 && strcmp(topology, "topoff") != 0)
                return rule_fail(rule, "topology must be topon or topoff");
        if (interface != NULL && strchr(interface, '.') != NULL)
                return rule_fail(rule, "interface must be one label");
        return rule->values[RULE_HOST] != NULL ? forbid(rule, RULE_NODE, RULE_TOPOLOGY, "with host")
                                               : 0;
}

int rule_parse(struct rule *rule, const char *text)
{
        const struct lictor_instance *instance = &rule->job->instance;
        unsigned preference = DEFAULT_RANK;

        if (split(rule, text) < 0 || check_host(rule) < 0)
                return -EINVAL;
        if (rule->values[RULE_SERVICE] == NULL)
                return rule->values[RULE_HOST] == NULL
                           ? rule_fail(rule, "service is missing")
                           : forbid(rule, RULE_NAME, RULE_PORT, "without service");
        // Instances of several orders may share their SRV records, so the priority follows.
        if (check_service(rule) < 0 ||
            set_number(rule, RULE_PORT, instance->port, &rule->port) < 0 || set_flag(rule) < 0 ||
            set_number(rule, RULE_ORDER, DEFAULT_RANK, &rule->order) < 0 ||
            set_number(rule, RULE_PRIORITY, rule->order, &rule->priority) < 0)
                return -EINVAL;
        // TS 29.303 takes 65535 minus the preference as a statistical weight.
        if (rule->is_3gpp && rule->flag == 'a')
                preference = UINT16_MAX - (unsigned)instance->weight;
        return set_number(rule, RULE_PREFERENCE, preference, &rule->preference);
}
