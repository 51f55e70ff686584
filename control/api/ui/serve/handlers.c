#include "control/api/v1/handlers.h"

#include <stdlib.h>
#include <string.h>

#include "control/api/ui/serve/directory.h"
#include "control/api/ui/serve/embedded.h"
#include "control/api/ui/serve/file.h"
#include "control/config/settings.h"

// With trusted types and no policy, the browser refuses any string that would become markup.
static const char security_policy[] =
    "default-src 'none'; script-src 'self'; style-src 'self'; connect-src 'self'; img-src 'self'; "
    "base-uri 'self'; form-action 'none'; frame-ancestors 'none'; "
    "require-trusted-types-for 'script'; trusted-types 'none'";

void api_root(struct http_request *request, void *app)
{
        const struct api *api = app;

        if (*api->agent->config->ui_path == '\0') {
                http_reply_text(request, 200,
                                "Consul Agent: UI disabled. To enable, set ui_config.enabled=true "
                                "in the agent configuration and restart.");
                return;
        }
        http_reply_header(request, "Location", api->agent->config->ui_path);
        http_reply_empty(request, 301);
}

static const struct ui_embedded *find_embedded(const char *name)
{
        for (const struct ui_embedded *file = ui_embedded; file->name != NULL; file++) {
                if (strcmp(file->name, name) == 0)
                        return file;
        }
        return NULL;
}

static void reply_asset(struct http_request *request, const struct ui_embedded *asset)
{
        const char *version = http_request_param(request, "v");
        bool is_gzip = http_request_takes_gzip(request);
        struct ui_file file = {
            .name = asset->name,
            .len = is_gzip ? asset->gzip_len : asset->plain_len,
            .is_gzip = is_gzip,
            .is_immutable = version != NULL && strcmp(version, ui_embedded_version) == 0,
        };

        file.data = malloc(file.len);
        if (file.data != NULL)
                memcpy(file.data, is_gzip ? asset->gzip : asset->plain, file.len);
        ui_reply_file(request, &file);
}

static void serve_embedded(const struct api *api, struct http_request *request)
{
        const char *path = http_request_rest(request);
        const struct ui_embedded *file = find_embedded(ui_path_is_file(path) ? path : UI_INDEX);

        http_reply_header(request, "Content-Security-Policy", security_policy);
        if (file == NULL)
                http_reply_text(request, 404, "the web page has no such file");
        else if (strcmp(file->name, UI_INDEX) == 0)
                ui_reply_index(api, request, (const char *)file->plain, file->plain_len);
        else
                reply_asset(request, file);
}

void api_ui(struct http_request *request, void *app)
{
        const struct api *api = app;
        const json_t *merged = api->agent->config->merged;
        const char *directory =
            setting_string(merged, "ui_config.dir", setting_string(merged, "ui_dir", ""));

        if (*directory != '\0')
                ui_directory_serve(api, request, directory);
        else
                serve_embedded(api, request);
}
