#ifndef CONTROL_API_UI_SERVE_DIRECTORY_H
#define CONTROL_API_UI_SERVE_DIRECTORY_H

// ui_config.dir: the operator's files in place of the built-in page.

#include "control/api/request/context.h"

/**
 * Answer with the requested file, which is read and compressed off the loop. Only regular files
 * inside the directory are served, and no hidden ones.
 * @directory  copied.
 * context     control thread.
 */
void ui_directory_serve(const struct api *api, struct http_request *request, const char *directory);

#endif
