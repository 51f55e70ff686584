// A filter up to the first NUL; the rest as a DNS message, as a frame and as an encoded record,
// each through that filter and all formats.

#include <stdlib.h>
#include <string.h>

#include "control/cli/capture/format.h"
#include "dataplane/capture/filter.h"

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size);

static void write_all(const struct capture_filter *filter, const struct capture_record *record)
{
        static struct capture_output out;
        size_t length;
        char *text;

        (void)capture_filter_matches(filter, record);
        out.file = open_memstream(&text, &length);
        format_text.write(&out, record);
        fflush(out.file);
        for (size_t i = 0; i + 1 < length; i++)
                if (text[i] < ' ' || text[i] > '~')
                        abort();
        format_pcapng.write(&out, record);
        format_dnstap.write(&out, record);
        fclose(out.file);
        free(text);
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
        char *text = strndup((const char *)data, size);
        const size_t used = strlen(text) < size ? strlen(text) + 1 : size;
        struct capture_record record = {.flow.ip_version = 4};
        struct capture_filter_error error;
        struct capture_filter filter;

        if (capture_filter_compile(text, &filter, &error) < 0) {
                if (error.offset > strlen(text) || error.message == NULL)
                        abort();
                filter.step_count = 0;
        }
        free(text);
        record.query = record.answer = capture_bare_message(data + used, (uint16_t)(size - used));
        write_all(&filter, &record);
        record.has_frames = true;
        dissect_frame(&record.query, &record.flow);
        write_all(&filter, &record);
        if (capture_record_decode(data + used, size - used, &record) > 0)
                write_all(&filter, &record);
        return 0;
}
