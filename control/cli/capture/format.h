#ifndef LICTOR_CLI_CAPTURE_FORMAT_H
#define LICTOR_CLI_CAPTURE_FORMAT_H

/** The formats in which `lictor capture` writes records. Errors are left in the FILE. */

#include <stdio.h>

#include "dataplane/capture/dissect.h"

#define FORMAT_CONNECTIONS 4096u

struct capture_output {
        FILE *file;
        char node[256]; /* printable, as the workers' names */
        char workers[UINT8_MAX + 1][80];
        uint64_t count, lost; /* records */
        uint64_t last_ns;
        uint32_t tcp_sent[FORMAT_CONNECTIONS][2]; /* pcapng: bytes each way, by a flow's hash */
};

struct capture_format {
        const char *name;
        void (*begin)(struct capture_output *out); /* NULL for text, as `end` */
        void (*write)(struct capture_output *out, const struct capture_record *record);
        void (*end)(struct capture_output *out);
};

extern const struct capture_format format_text, format_pcapng, format_dnstap;

#define FORMAT_NOTE_SIZE 160u

/** What a record's packets do not show: "lcore0, slow path, dropped: denied". returns  note. */
const char *format_note(const struct capture_output *out, const struct capture_record *record,
                        char note[FORMAT_NOTE_SIZE]);

#endif
