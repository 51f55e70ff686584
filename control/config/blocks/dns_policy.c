// dns_config's views, subset and EDNS options.

#include <errno.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "control/base/bytes/ascii.h"
#include "control/config/internal.h"

static int set_subset(struct build *build, const char *path, int64_t size, uint8_t *out)
{
        if (size < 0 || size > DNS_SUBSET_MAX)
                return lines_add(&build->errors,
                                 "%s.subset cannot be %lld. Must be between 0 and %u", path,
                                 (long long)size, DNS_SUBSET_MAX);
        *out = (uint8_t)size;
        return 0;
}

static int set_tags(struct build *build, const char *path, const json_t *tags,
                    struct dns_view *view)
{
        if (json_array_size(tags) > DNS_VIEW_TAGS_MAX)
                return lines_add(&build->errors, "%s.tags: at most %u are supported", path,
                                 DNS_VIEW_TAGS_MAX);
        if (view->strict && json_array_size(tags) == 0)
                return lines_add(&build->errors, "%s.strict needs tags", path);
        for (size_t i = 0; i < json_array_size(tags); i++) {
                const char *tag = json_string_value(json_array_get(tags, i));
                const size_t length = strlen(tag);
                uint8_t *label = view->tags[view->tag_count++];

                if (length == 0 || length >= sizeof(view->tags[0]) || strchr(tag, '.') != NULL)
                        return lines_add(&build->errors,
                                         "%s.tags[%zu] must have 1 to 63 characters and no dot",
                                         path, i);
                label[0] = (uint8_t)length;
                text_put_lower(label + 1, tag);
        }
        return 0;
}

static int add_view(struct build *build, const json_t *given, struct dns_policy_settings *policy)
{
        const size_t position = policy->view_count++;
        const json_t *subnets = json_object_get(given, "subnets");
        const char *name = setting_string(given, "name", "");
        struct dns_view *view = &policy->views[position];
        char path[48], key[64];
        int ret;

        snprintf(path, sizeof(path), "dns_config.views[%zu]", position);
        snprintf(key, sizeof(key), "%s.subnets", path);
        if (name[0] == '\0' || strlen(name) >= sizeof(view->name) || json_array_size(subnets) == 0)
                return lines_add(&build->errors,
                                 "%s needs a name of 1 to 63 characters, and subnets", path);
        for (size_t i = 0; i < position; i++)
                if (strcmp(policy->views[i].name, name) == 0)
                        return lines_add(&build->errors, "%s: there are two views \"%s\"", path,
                                         name);
        memcpy(view->name, name, strlen(name) + 1);
        view->strict = setting_bool(given, "strict", false);
        ret = set_tags(build, path, json_object_get(given, "tags"), view);
        if (ret == 0)
                ret = set_subset(build, path, setting_int(given, "subset", policy->subset),
                                 &view->subset);
        if (ret < 0)
                return ret;
        return prefixes_add(build, key, subnets, (uint16_t)policy->view_count, &policy->subnets,
                            &policy->subnet_count);
}

static int add_views(struct build *build, struct dns_policy_settings *policy)
{
        const json_t *views = setting_get(build->merged, "dns_config.views");
        const size_t count = json_array_size(views);
        int ret = 0;

        if (count > DNS_VIEWS_MAX)
                return lines_add(&build->errors, "dns_config.views: at most %u are supported",
                                 DNS_VIEWS_MAX);
        if (count > 0 && (policy->views = calloc(count, sizeof(*policy->views))) == NULL)
                return -ENOMEM;
        for (size_t i = 0; i < count && ret == 0; i++)
                ret = add_view(build, json_array_get(views, i), policy);
        return ret;
}

int build_dns_policy(struct build *build)
{
        static const char resolvers[] = "dns_config.client_subnet_from";
        struct dns_policy_settings *policy = &build->config->dns.policy;
        const char *nsid = setting_string(build->merged, "dns_config.nsid", "");
        int ret;

        if (strlen(nsid) > DNS_NSID_MAX)
                return lines_add(&build->errors, "dns_config.nsid cannot be longer than %u bytes",
                                 DNS_NSID_MAX);
        memcpy(policy->nsid, nsid, strlen(nsid) + 1);
        policy->extended_errors = setting_bool(build->merged, "dns_config.extended_errors", false);
        ret = set_subset(build, "dns_config", setting_int(build->merged, "dns_config.subset", 0),
                         &policy->subset);
        if (ret == 0)
                ret = prefixes_add(build, resolvers, setting_get(build->merged, resolvers), 1,
                                   &policy->resolvers, &policy->resolver_count);
        return ret == 0 ? add_views(build, policy) : ret;
}
