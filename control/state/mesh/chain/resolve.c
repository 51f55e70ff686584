#include <stdio.h>
#include <string.h>

#include "control/base/json/schema_fields.h"
#include "control/state/mesh/chain/chain_internal.h"
#include "control/state/mesh/entries/entry.h"

#define CONNECT_TIMEOUT_NS INT64_C(5000000000)
#define RESOLVER_SETTINGS                                                                          \
        "DefaultSubset Subsets Redirect Failover ConnectTimeout RequestTimeout LoadBalancer "      \
        "PrioritizeByLocality"

static const json_t *global_of(struct compiler *c)
{
        return mesh_view_get(c->view, ENTRY_PROXY_DEFAULTS, ENTRY_GLOBAL);
}

bool chain_admit(struct compiler *c, const char *service)
{
        static SCHEMA(schema, FIELD("Protocol", TEXT, SCHEMA_LOWER, .fallback = "tcp"));
        const json_t *defaults = mesh_view_get(c->view, ENTRY_SERVICE_DEFAULTS, service);
        json_t *settings = schema_decode(
            schema, defaults != NULL ? defaults : json_object_get(global_of(c), "Config"),
            SCHEMA_FROM_ANY, c->error);
        json_t *protocol = json_object_get(settings, "Protocol");
        bool agrees;

        if (settings == NULL)
                return false;
        if (c->protocol == NULL)
                c->protocol = json_incref(protocol);
        agrees = json_equal(c->protocol, protocol) ||
                 mesh_fail(c->error,
                           "discovery chain \"%s\" uses inconsistent protocols; service \"%s\" has "
                           "\"%s\" which is not \"%s\"",
                           c->request->service, service, json_string_value(protocol),
                           json_string_value(c->protocol));
        json_decref(settings);
        return agrees;
}

static json_t *id_of(const struct target *t)
{
        if (*t->peer != '\0')
                return json_sprintf("%s.%s.%s.external.%s", t->service, t->space, t->partition,
                                    t->peer);
        return json_sprintf("%s%s%s.%s.%s.%s", t->subset, *t->subset != '\0' ? "." : "", t->service,
                            t->space, t->partition, t->datacenter);
}

static bool is_same(const struct target *a, const struct target *b)
{
        json_t *first = id_of(a), *second = id_of(b);
        bool same = json_equal(first, second);

        json_decref(first);
        json_decref(second);
        return same;
}

// Where a redirect or failover leads.
static struct target moved(struct target t, const json_t *to)
{
        const char *service = mesh_text_or(to, "Service", t.service);

        t.subset =
            mesh_text_or(to, "ServiceSubset", strcmp(service, t.service) == 0 ? t.subset : "");
        t.service = service;
        t.datacenter = mesh_text_or(to, "Datacenter", t.datacenter);
        t.peer = json_text(to, "Peer");
        return t;
}

static bool fail_circle(struct compiler *c, json_t *path, const char *again)
{
        char text[ERROR_TEXT_MAX] = "";
        const char *id;
        json_t *mark;

        json_object_foreach(path, id, mark)
        {
                size_t used = strlen(text);

                snprintf(text + used, sizeof(text) - used, "%s -> ", id);
        }
        return mesh_fail(c->error, "detected circular resolver redirect: [%s%s]", text, again);
}

// Follows redirects and default subsets to their end.
static bool follow(struct compiler *c, struct target *t)
{
        json_t *path = json_object();
        bool ok = true;

        for (size_t redirects = 0; ok;) {
                const json_t *resolver = mesh_view_get(c->view, ENTRY_RESOLVER, t->service);
                const struct target next = moved(*t, json_object_get(resolver, "Redirect"));
                json_t *id = id_of(t);

                ok = (*t->peer != '\0' || chain_admit(c, t->service)) &&
                     (mesh_set_add(path, json_string_value(id)) ||
                      fail_circle(c, path, json_string_value(id)));
                json_decref(id);
                if (mesh_has(resolver, "Redirect") && !is_same(t, &next)) {
                        *t = next;
                        ok =
                            ok &&
                            (++redirects <= CHAIN_DEPTH_MAX ||
                             mesh_fail(c->error,
                                       "discovery chain \"%s\" has more than %d redirects in a row",
                                       c->request->service, CHAIN_DEPTH_MAX));
                } else if (*t->subset == '\0' && *t->peer == '\0' &&
                           mesh_has(resolver, "DefaultSubset")) {
                        t->subset = json_text(resolver, "DefaultSubset");
                } else {
                        break;
                }
        }
        json_decref(path);
        return ok;
}

static bool check_target(struct compiler *c, const struct target *t, const json_t *resolver,
                         bool is_external)
{
        static const char *const internal[][2] = {
            {"Redirect", "redirects"}, {"Subsets", "subsets"}, {"Failover", "failover"}};

        if (*t->subset != '\0' && !mesh_has(json_object_get(resolver, "Subsets"), t->subset))
                return mesh_fail(c->error, "service \"%s\" does not have a subset named \"%s\"",
                                 t->service, t->subset);
        for (size_t i = 0; is_external && i < sizeof(internal) / sizeof(internal[0]); i++) {
                if (mesh_has(resolver, internal[i][0]))
                        return mesh_fail(c->error,
                                         "service \"%s\" has an external SNI set; cannot define %s "
                                         "for external services",
                                         t->service, internal[i][1]);
        }
        return true;
}

static void apply_override(struct compiler *c, json_t *out, const char *member,
                           const char *override)
{
        json_t *value = json_object_get(c->request->overrides, override);

        if (value == NULL || json_integer_value(value) < 0 ||
            json_equal(value, json_object_get(out, member)))
                return;
        json_object_set(out, member, value);
        json_object_set(c->customized, override, value);
}

static void put_names(const struct compiler *c, const struct target *t, json_t *out)
{
        bool plain = strcmp(t->partition, "default") == 0;

        json_object_set_new(out, "ID", id_of(t));
        mesh_put_text(out, "Service", t->service);
        mesh_put_text(out, "ServiceSubset", t->subset);
        mesh_put_text(out, "Namespace", t->space);
        mesh_put_text(out, "Partition", t->partition);
        mesh_put_text(out, "Peer", t->peer);
        if (*t->peer != '\0')
                return;
        mesh_put_text(out, "Datacenter", t->datacenter);
        json_object_set_new(out, "Name",
                            json_sprintf("%s%s%s.%s.%s%s%s.internal%s.%s", t->subset,
                                         *t->subset != '\0' ? "." : "", t->service, t->space,
                                         plain ? "" : t->partition, plain ? "" : ".", t->datacenter,
                                         plain ? "" : "-v1", c->request->trust_domain));
        mesh_put_text(out, "SNI", json_text(out, "Name"));
}

// Resolves a target in place. returns  it as the chain has it, borrowed; NULL with c->error.
static const json_t *add_target(struct compiler *c, struct target *t)
{
        const json_t *resolver, *defaults;
        json_t *out, *id;

        if (!follow(c, t))
                return NULL;
        resolver = mesh_view_get(c->view, ENTRY_RESOLVER, t->service);
        defaults = mesh_view_get(c->view, ENTRY_SERVICE_DEFAULTS, t->service);
        if (!check_target(c, t, resolver, mesh_has(defaults, "ExternalSNI")))
                return NULL;
        id = id_of(t);
        out = json_object_get(c->targets, json_string_value(id));
        json_decref(id);
        if (out != NULL)
                return out;
        out = json_pack("{sI}", "ConnectTimeout", (json_int_t)CONNECT_TIMEOUT_NS);
        put_names(c, t, out);
        mesh_share(out, resolver, "ConnectTimeout");
        apply_override(c, out, "ConnectTimeout", "OverrideConnectTimeout");
        json_object_set(out, "Subset",
                        json_object_get(json_object_get(resolver, "Subsets"), t->subset));
        if (mesh_has(defaults, "ExternalSNI")) {
                mesh_put_text(out, "SNI", json_text(defaults, "ExternalSNI"));
                json_object_set_new(out, "External", json_true());
        } else {
                json_t *transparent = json_object();

                mesh_share(out, global_of(c), "MeshGateway");
                mesh_share(out, defaults, "MeshGateway");
                apply_override(c, out, "MeshGateway", "OverrideMeshGateway");
                mesh_share(transparent, json_object_get(global_of(c), "TransparentProxy"),
                           "DialedDirectly");
                mesh_share(transparent, json_object_get(defaults, "TransparentProxy"),
                           "DialedDirectly");
                mesh_put_filled(out, "TransparentProxy", transparent);
        }
        return json_object_set_new(c->targets, json_text(out, "ID"), out) == 0 ? out : NULL;
}

static bool add_failover(struct compiler *c, const struct target *from, const json_t *failovers,
                         json_t *settings)
{
        const json_t *failover =
            json_object_get(failovers, mesh_has(failovers, from->subset) ? from->subset : "*");
        size_t count = json_array_size(json_object_get(failover, "Datacenters")) +
                       json_array_size(json_object_get(failover, "Targets"));
        json_t *ids, *policy = json_object_get(failover, "Policy");
        bool ok = true;

        if (failover == NULL)
                return true;
        ids = json_array();
        for (size_t i = 0; ok && (i == 0 || i < count); i++) {
                struct target t =
                    moved(*from, mesh_has(failover, "Targets") ? mesh_at(failover, "Targets", i)
                                                               : failover);

                if (mesh_has(failover, "Datacenters"))
                        t.datacenter = json_string_value(mesh_at(failover, "Datacenters", i));
                ok = is_same(&t, from) ||
                     json_array_append(ids, json_object_get(add_target(c, &t), "ID")) == 0;
        }
        if (json_array_size(ids) > 0)
                json_object_set_new(
                    settings, "Failover",
                    json_pack("{sOsO*}", "Targets", ids, "Policy",
                              policy != NULL ? policy
                                             : json_object_get(global_of(c), "FailoverPolicy")));
        json_decref(ids);
        return ok;
}

json_t *chain_add_resolver(struct compiler *c, struct target target)
{
        const json_t *resolved = add_target(c, &target), *resolver;
        const char *id = json_text(resolved, "ID");
        json_t *key, *settings;
        bool ok;

        if (resolved == NULL)
                return NULL;
        key = json_sprintf("resolver:%s", id);
        if (mesh_has(c->nodes, json_string_value(key)))
                return key;
        resolver = mesh_view_get(c->view, ENTRY_RESOLVER, target.service);
        settings = json_pack("{ss}", "Target", id);
        mesh_share(settings, resolved, "ConnectTimeout");
        mesh_share(settings, resolver, "RequestTimeout");
        if (mesh_count(resolver, RESOLVER_SETTINGS) == 0)
                json_object_set_new(settings, "Default", json_true());
        ok = add_failover(c, &target, json_object_get(resolver, "Failover"), settings);
        json_object_set_new(c->nodes, json_string_value(key),
                            json_pack("{sssssosO*}", "Type", "resolver", "Name", id, "Resolver",
                                      settings, "LoadBalancer",
                                      json_object_get(resolver, "LoadBalancer")));
        if (ok)
                return key;
        json_decref(key);
        return NULL;
}
