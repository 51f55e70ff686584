#include "control/api/ui/serve/file.h"

#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <strings.h>
#include <xxhash.h>

#include "control/agent/acl/caller.h"
#include "control/api/ui/serve/embedded.h"

struct placeholder {
        const char *name, *value;
};

// Views begin with a datacenter, whose name has no dot; the names of services and keys may.
bool ui_path_is_file(const char *path)
{
        static const char assets[] = "assets/";

        if (strncmp(path, assets, strlen(assets)) == 0)
                return strchr(path, '.') != NULL;
        return path[strcspn(path, "./")] == '.';
}

static const char *content_type_of(const char *name)
{
        static const struct {
                const char *extension, *type;
        } types[] = {
            {".html", "text/html; charset=utf-8"},
            {".css", "text/css; charset=utf-8"},
            {".js", "text/javascript; charset=utf-8"},
            {".mjs", "text/javascript; charset=utf-8"},
            {".json", HTTP_JSON},
            {".map", HTTP_JSON},
            {".txt", HTTP_TEXT},
            {".svg", "image/svg+xml"},
            {".png", "image/png"},
            {".jpg", "image/jpeg"},
            {".jpeg", "image/jpeg"},
            {".gif", "image/gif"},
            {".webp", "image/webp"},
            {".ico", "image/vnd.microsoft.icon"},
            {".woff", "font/woff"},
            {".woff2", "font/woff2"},
            {".wasm", "application/wasm"},
        };
        const char *extension = strrchr(name, '.');

        for (size_t i = 0; extension != NULL && i < sizeof(types) / sizeof(types[0]); i++) {
                if (strcasecmp(extension, types[i].extension) == 0)
                        return types[i].type;
        }
        return "application/octet-stream";
}

void ui_reply_file(struct http_request *request, const struct ui_file *file)
{
        const char *cached = http_request_header(request, "If-None-Match");
        char etag[sizeof("W/\"0123456789abcdef\"")];

        if (file->data == NULL) {
                http_reply_text(request, 500, "out of memory");
                return;
        }
        // The tag is weak because the server may still compress the body.
        snprintf(etag, sizeof(etag), "W/\"%016" PRIx64 "\"", XXH3_64bits(file->data, file->len));
        http_reply_header(request, "ETag", etag);
        http_reply_header(request, "Cache-Control",
                          file->is_immutable ? "max-age=31536000, immutable" : "no-cache");
        http_reply_header(request, "X-Content-Type-Options", "nosniff");
        if (cached != NULL && strstr(cached, etag + strlen("W/")) != NULL) {
                free(file->data);
                http_reply_empty(request, 304);
                return;
        }
        if (file->is_gzip)
                http_reply_header(request, "Content-Encoding", "gzip");
        http_reply_bytes(request, 200, content_type_of(file->name), file->data, file->len);
}

static const struct placeholder *placeholder_at(const struct placeholder *placeholders,
                                                const char *text, size_t len)
{
        for (const struct placeholder *p = placeholders; *text == '{' && p->name != NULL; p++) {
                if (strlen(p->name) <= len && memcmp(text, p->name, strlen(p->name)) == 0)
                        return p;
        }
        return NULL;
}

// @out  NULL only measures. returns  the length of the result.
static size_t fill_in(const struct placeholder *placeholders, const char *text, size_t len,
                      char *out)
{
        size_t out_len = 0;

        for (size_t i = 0; i < len;) {
                const struct placeholder *found = placeholder_at(placeholders, text + i, len - i);
                size_t piece_len = found != NULL ? strlen(found->value) : 1;

                if (out != NULL)
                        memcpy(out + out_len, found != NULL ? found->value : text + i, piece_len);
                out_len += piece_len;
                i += found != NULL ? strlen(found->name) : 1;
        }
        return out_len;
}

void ui_reply_index(const struct api *api, struct http_request *request, const char *text,
                    size_t len)
{
        // No value needs escaping: the configuration allows letters, digits and "-_/" in them.
        const struct placeholder placeholders[] = {
            {"{{.ContentPath}}", http_request_route(request)->pattern},
            {"{{.LocalDatacenter}}", api->agent->config->datacenter},
            {"{{.ACLsEnabled}}", acl_enforced(api->agent) ? "true" : "false"},
            {"{{.Version}}", ui_embedded_version},
            {0},
        };
        struct ui_file file = {.name = UI_INDEX};

        file.data = malloc(fill_in(placeholders, text, len, NULL) + 1);
        file.len = fill_in(placeholders, text, len, file.data);
        ui_reply_file(request, &file);
}
