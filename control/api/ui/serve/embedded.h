#ifndef CONTROL_API_UI_SERVE_EMBEDDED_H
#define CONTROL_API_UI_SERVE_EMBEDDED_H

// The files of ../dist, which embed.cmake compiles into the program.

#include <stddef.h>

struct ui_embedded {
        const char *name;
        const unsigned char *plain;
        size_t plain_len;
        const unsigned char *gzip;
        size_t gzip_len;
};

extern const struct ui_embedded ui_embedded[]; // ends with a NULL name
extern const char ui_embedded_version[];       // changes when any of them does

#endif
