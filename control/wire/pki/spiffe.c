#include "control/wire/pki/spiffe.h"

#include <ctype.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#define SCHEME "spiffe://"

// Capitals stand for parts: the nameSpace, the Datacenter, the Name.
static const char *const paths[] = {
    [SPIFFE_SERVICE] = "/ns/S/dc/D/svc/N",
    [SPIFFE_AGENT] = "/agent/client/dc/D/id/N",
    [SPIFFE_SERVER] = "/agent/server/dc/D",
    [SPIFFE_GATEWAY] = "/gateway/mesh/dc/D",
    [SPIFFE_AUTHORITY] = "",
};

// Unescapes up to the next slash. returns  the rest; NULL for an invalid part.
static const char *get_part(const char *at, char out[SPIFFE_PART_SIZE])
{
        size_t len = 0;

        for (; *at != '\0' && *at != '/'; at++) {
                unsigned char c = (unsigned char)*at;

                if (c == '?' || c == '#')
                        return NULL;
                if (c == '%') {
                        if (!isxdigit((unsigned char)at[1]) || !isxdigit((unsigned char)at[2]))
                                return NULL;
                        c = (unsigned char)strtoul((const char[]){at[1], at[2], '\0'}, NULL, 16);
                        at += 2;
                }
                if (c < ' ' || len == SPIFFE_PART_SIZE - 1)
                        return NULL;
                out[len++] = (char)c;
        }
        out[len] = '\0';
        return len > 0 ? at : NULL;
}

static bool get_path(const char *at, const char *path, struct spiffe_id *out)
{
        for (; at != NULL && *path != '\0'; path++) {
                if (*path == 'S')
                        at = get_part(at, out->name_space);
                else if (*path == 'D')
                        at = get_part(at, out->datacenter);
                else if (*path == 'N')
                        at = get_part(at, out->name);
                else
                        at = *at == *path ? at + 1 : NULL;
        }
        return at != NULL && *at == '\0';
}

bool spiffe_parse(const char *uri, struct spiffe_id *out)
{
        const char *at;

        *out = (struct spiffe_id){
            .kind = SPIFFE_AUTHORITY, .partition = "default", .name_space = "default"};
        if (strncmp(uri, SCHEME, strlen(SCHEME)) != 0)
                return false;
        at = get_part(uri + strlen(SCHEME), out->host);
        if (at == NULL)
                return false;
        if (*at == '\0')
                return strchr(out->host + 1, '.') != NULL;
        if (strncmp(at, "/ap/", 4) == 0)
                at = get_part(at + 4, out->partition);
        for (out->kind = SPIFFE_SERVICE; out->kind < SPIFFE_AUTHORITY; out->kind++) {
                if (get_path(at, paths[out->kind], out))
                        return true;
        }
        return false;
}

static bool put_part(const char *part, char out[SPIFFE_URI_SIZE], size_t *len)
{
        size_t part_len = strlen(part);

        // The margin is for the fixed text of the longest path.
        if (part_len == 0 || part_len >= SPIFFE_PART_SIZE ||
            *len + 3 * part_len + 32 > SPIFFE_URI_SIZE)
                return false;
        for (; *part != '\0'; part++) {
                unsigned char c = (unsigned char)*part;

                if (c < ' ')
                        return false;
                if (isalnum(c) || strchr("-._~$&+,:;=@", c) != NULL)
                        out[(*len)++] = *part;
                else
                        *len += (size_t)snprintf(out + *len, 4, "%%%02X", c);
        }
        return true;
}

bool spiffe_format(enum spiffe_kind kind, const char *host, const char *datacenter,
                   const char *name, char out[SPIFFE_URI_SIZE])
{
        size_t len = (size_t)snprintf(out, SPIFFE_URI_SIZE, SCHEME);
        bool fits = put_part(host, out, &len);

        for (const char *path = paths[kind]; fits && *path != '\0'; path++) {
                if (*path == 'S')
                        fits = put_part("default", out, &len);
                else if (*path == 'D' || *path == 'N')
                        fits = put_part(*path == 'D' ? datacenter : name, out, &len);
                else
                        out[len++] = *path;
        }
        out[len] = '\0';
        return fits;
}
