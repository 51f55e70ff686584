#ifndef CONTROL_API_UI_SERVE_FILE_H
#define CONTROL_API_UI_SERVE_FILE_H

// A file of the web page on its way to a browser, from the program or from ui_config.dir.

#include "control/api/request/context.h"

#define UI_INDEX "index.html"

struct ui_file {
        const char *name; // its extension gives the content type
        char *data;       // from malloc(); NULL without memory
        size_t len;
        bool is_gzip;
        bool is_immutable; // its URL changes with its content
};

/** Whether a path below the page's names a file. Any other is a view, which UI_INDEX shows. */
bool ui_path_is_file(const char *path);

/** Answer with the file, or with 304 when the client has it. Takes file->data. */
void ui_reply_file(struct http_request *request, const struct ui_file *file);

/** Answer with UI_INDEX, whose placeholders such as {{.ContentPath}} are filled in. */
void ui_reply_index(const struct api *api, struct http_request *request, const char *text,
                    size_t len);

#endif
