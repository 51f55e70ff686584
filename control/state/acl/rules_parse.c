#include <errno.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <strings.h>

#include "control/base/bytes/memory.h"
#include "control/base/json/json_read.h"
#include "control/base/text/strconv.h"
#include "control/config/hcl/hcl.h"
#include "control/state/acl/rules.h"

#define SYNTAX_TEXT "Failed to parse ACL rules: "
#define PREFIX      "_prefix"

// Consul prints an invalid rule as a Go structure.
static const struct {
        const char *head; // its type, and the field with the name
        bool has_enterprise_field;
} go_rules[ACL_ACL] = {
    [ACL_AGENT] = {"AgentRule{Node", false},      [ACL_EVENT] = {"EventRule{Event", false},
    [ACL_IDENTITY] = {"IdentityRule{Name", true}, [ACL_KEY] = {"KeyRule{Prefix", true},
    [ACL_NODE] = {"NodeRule{Name", true},         [ACL_QUERY] = {"PreparedQueryRule{Prefix", false},
    [ACL_SERVICE] = {"ServiceRule{Name", true},   [ACL_SESSION] = {"SessionRule{Node", false},
};

struct parser {
        struct acl_rules *rules;
        struct error *error;
        const char *keyword;  // "service_prefix"
        struct acl_rule rule; // what is known of the current one
};

static bool has_intentions(const struct parser *p)
{
        return p->rule.resource == ACL_SERVICE || p->rule.resource == ACL_IDENTITY;
}

static bool refuse_type(const struct parser *p, const char *expected)
{
        snprintf(p->error->text, ERROR_TEXT_MAX, SYNTAX_TEXT "root.%s: expected %s", p->keyword,
                 expected);
        return false;
}

static bool refuse_rule(const struct parser *p, const char *field, const char *policy,
                        const char *intentions)
{
        snprintf(p->error->text, ERROR_TEXT_MAX, "Invalid %s %s: &acl.%s:%s, Policy:%s%s%s%s}",
                 p->keyword, field, go_rules[p->rule.resource].head, GO_QUOTED(p->rule.name),
                 GO_QUOTED(policy), has_intentions(p) ? ", Intentions:" : "",
                 has_intentions(p) ? GO_QUOTED(intentions) : "",
                 go_rules[p->rule.resource].has_enterprise_field
                     ? ", EnterpriseRule:acl.EnterpriseRule{}"
                     : "");
        return false;
}

static bool add(const struct parser *p, enum acl_resource resource, const char *access)
{
        struct acl_rule rule = p->rule;

        rule.resource = resource;
        rule.access = acl_access_parse(access);
        if (rule.access == ACL_UNSET || (rule.access == ACL_LIST && resource != ACL_KEY))
                return false;
        acl_rules_add(p->rules, &rule);
        return true;
}

// returns  "" when the field is absent or null, NULL when it is no string.
static const char *field_of(json_t *body, const char *name)
{
        const char *key, *found = "";
        json_t *value;

        json_object_foreach(body, key, value)
        {
                if (strcasecmp(key, name) == 0 && !json_is_null(value))
                        found = json_string_value(value);
        }
        return found;
}

static bool parse_body(struct parser *p, json_t *body)
{
        const char *policy = field_of(body, "policy");
        const char *intentions = has_intentions(p) ? field_of(body, "intentions") : "";

        if (policy == NULL || intentions == NULL)
                return refuse_type(p, "a string");
        if (!add(p, p->rule.resource, policy))
                return refuse_rule(p, "policy", policy, intentions);
        if (p->rule.resource == ACL_SERVICE && *intentions != '\0' &&
            !add(p, ACL_INTENTION, intentions))
                return refuse_rule(p, "intentions policy", policy, intentions);
        return true;
}

// A repeated block is a list of objects, a single one is an object.
static bool each_block(struct parser *p, json_t *value,
                       bool (*parse)(struct parser *p, json_t *block))
{
        size_t count = json_is_array(value) ? json_array_size(value) : 1;

        for (size_t i = 0; i < count; i++) {
                json_t *block = json_is_array(value) ? json_array_get(value, i) : value;

                if (!json_is_object(block))
                        return refuse_type(p, "a block with a name");
                if (!parse(p, block))
                        return false;
        }
        return true;
}

static bool parse_names(struct parser *p, json_t *block)
{
        json_t *bodies;

        json_object_foreach(block, p->rule.name, bodies)
        {
                // Consul reads `key { policy = "read" }` as a rule for the name "policy".
                if (json_is_string(bodies) && strcasecmp(p->rule.name, "policy") == 0) {
                        if (!add(p, p->rule.resource, json_string_value(bodies)))
                                return refuse_rule(p, "policy", json_string_value(bodies), "");
                } else if (!each_block(p, bodies, parse_body)) {
                        return false;
                }
        }
        return true;
}

static bool parse_unnamed(const struct parser *p, const char *access)
{
        if (access == NULL)
                return refuse_type(p, "a string");
        if (*access == '\0' || add(p, p->rule.resource, access))
                return true;
        snprintf(p->error->text, ERROR_TEXT_MAX, "Invalid %s policy: %s", p->keyword,
                 GO_QUOTED(access));
        return false;
}

// Unknown keywords are skipped, as in Consul, whose stored policies may hold them.
static bool parse_keyword(struct parser *p, json_t *value)
{
        const char *suffix = p->keyword + strcspn(p->keyword, "_");
        char word[16];

        // A no-break space would make a keyword unknown, and its deny rule would be lost.
        for (const char *c = p->keyword; *c != '\0'; c++) {
                if ((unsigned char)*c >= 0x80) {
                        snprintf(p->error->text, ERROR_TEXT_MAX,
                                 SYNTAX_TEXT "illegal char in a keyword, which must be ASCII");
                        return false;
                }
        }
        snprintf(word, sizeof(word), "%.*s", (int)(suffix - p->keyword), p->keyword);
        p->rule.resource = acl_resource_parse(word);
        p->rule.is_prefix = *suffix != '\0';
        if (p->rule.resource == ACL_RESOURCE_COUNT || p->rule.resource == ACL_INTENTION ||
            (p->rule.is_prefix && strcasecmp(suffix, PREFIX) != 0))
                return true;
        if (acl_resource_has_names(p->rule.resource))
                return each_block(p, value, parse_names);
        return p->rule.is_prefix || json_is_null(value) ||
               parse_unnamed(p, json_string_value(value));
}

// HCL's JSON allows a comma before a closing bracket. returns  a copy without them, to be freed.
static char *blank_trailing_commas(const char *text, size_t length)
{
        char *copy = memcpy(memory_get(length), text, length);
        bool is_quoted = false;
        size_t previous = 0;

        for (size_t i = 0; i < length; i++) {
                if (is_quoted && text[i] == '\\')
                        i++;
                else if (text[i] == '"')
                        is_quoted = !is_quoted;
                else if (!is_quoted && (text[i] == '}' || text[i] == ']') && text[previous] == ',')
                        copy[previous] = ' ';
                if (!is_quoted && (unsigned char)text[i] > ' ')
                        previous = i;
        }
        return copy;
}

static json_t *read_tree(const char *text, size_t length, struct error *error)
{
        struct hcl_error hcl;
        json_error_t json;
        json_t *tree;
        size_t at = 0;

        while (at < length && (unsigned char)text[at] <= ' ')
                at++;
        if (at < length && text[at] == '{') {
                char *strict = blank_trailing_commas(text, length);

                // Of a repeated key only the last would count, and a deny rule could be lost.
                tree = json_read(strict, length, JSON_REJECT_DUPLICATES | JSON_READ_LOCATE, &json);
                free(strict);
                if (tree == NULL)
                        snprintf(error->text, ERROR_TEXT_MAX, SYNTAX_TEXT "%d:%d: %s", json.line,
                                 json.column, json.text);
                return tree;
        }
        tree = hcl_read(text, length, &hcl);
        if (tree == NULL)
                snprintf(error->text, ERROR_TEXT_MAX, SYNTAX_TEXT "At %u:%u: %s", hcl.line,
                         hcl.column, hcl.text);
        return tree;
}

int acl_rules_parse(struct acl_rules *rules, const char *text, size_t length, const char *source,
                    struct error *error)
{
        struct parser p = {.rules = rules, .error = error, .rule.source = source};
        json_t *tree = read_tree(text, length, error), *value;
        size_t count_before = rules->count;
        bool is_valid = tree != NULL;

        json_object_foreach(tree, p.keyword, value)
        {
                is_valid = is_valid && parse_keyword(&p, value);
        }
        json_decref(tree);
        if (!is_valid)
                rules->count = count_before;
        return is_valid ? 0 : -EINVAL;
}
