#include "control/state/records/mesh_key.h"

#include <string.h>

void mesh_key_of_name(const char *name, char out[MESH_KEY_SIZE])
{
        size_t len = 0;

        for (; len < MESH_KEY_SIZE - 1 && name[len] >= ' ' && name[len] <= '~' &&
               strchr("\"\\/<>&", name[len]) == NULL;
             len++)
                out[len] = name[len];
        out[len] = '\0';
}

// The beginning of a proxy's destination in its JSON; NULL without one.
static const char *find_destination(const char *at)
{
        static const char member[] = "\"DestinationServiceName\":";
        bool in_string = false;
        long depth = 0;

        for (; *at != '\0'; at++) {
                if (!in_string && depth == 1 && strncmp(at, member, strlen(member)) == 0) {
                        at = strchr(at + strlen(member), '"');
                        return at != NULL ? at + 1 : NULL;
                }
                if (*at == '\\' && at[1] != '\0')
                        at++;
                else if (*at == '"')
                        in_string = !in_string;
                else if (!in_string)
                        depth += (*at == '{') - (*at == '}');
        }
        return NULL;
}

bool mesh_key_of_instance(const struct catalog_service *instance, char out[MESH_KEY_SIZE])
{
        const char *name = NULL;

        if (*instance->proxy_json != '\0' && strcmp(instance->kind, "connect-proxy") == 0)
                name = find_destination(instance->proxy_json);
        else if (*instance->connect_json != '\0' && strstr(instance->connect_json, "true") != NULL)
                name = instance->name;
        if (name != NULL)
                mesh_key_of_name(name, out);
        return name != NULL;
}
