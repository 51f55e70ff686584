#include <stdlib.h>
#include <string.h>

#include "control/api/handlers.h"
#include "control/api/ui_page.h"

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

// All paths below the interface's give the same page, which finds its view by the URL.
void api_ui(struct http_request *request, void *app)
{
        char *copy = malloc(api_ui_page_size);

        (void)app;
        if (copy == NULL) {
                http_reply_text(request, 500, "out of memory");
                return;
        }
        memcpy(copy, api_ui_page, api_ui_page_size);
        http_reply_bytes(request, 200, "text/html; charset=utf-8", copy, api_ui_page_size);
}
