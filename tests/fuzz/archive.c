// Snapshot archives: as they come, and as the content of a right gzip file. Whatever the bytes,
// they are refused or give a state that can be read.

#include <stdatomic.h>
#include <stdint.h>
#include <stdlib.h>
#include <string.h>
#include <zlib.h>

#include "control/base/bytes/byte_buffer.h"
#include "control/cluster/snapshot/consul.h"
#include "control/cluster/snapshot/state.h"
#include "control/state/store/store.h"

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size);

static void open_archive(const uint8_t *bytes, size_t len)
{
        static const atomic_bool never;
        char error[SNAPSHOT_ERROR_MAX];
        struct snapshot_state state;

        if (snapshot_state_open(&state, bytes, len, "", "dc1", &never, error) == 0)
                snapshot_state_close(&state);
        else if (error[0] == '\0')
                abort();
}

static void open_packed(const uint8_t *data, size_t size)
{
        z_stream z = {.next_in = (Bytef *)(uintptr_t)data, .avail_in = (uInt)size};
        size_t room = size + 1024;
        uint8_t *packed = malloc(room);

        if (packed == NULL || deflateInit2(&z, 1, Z_DEFLATED, 15 + 16, 8, 0) != Z_OK)
                abort();
        z.next_out = packed;
        z.avail_out = (uInt)room;
        if (deflate(&z, Z_FINISH) == Z_STREAM_END)
                open_archive(packed, room - z.avail_out);
        deflateEnd(&z);
        free(packed);
}

static int append(void *arg, const uint8_t *bytes, size_t len)
{
        byte_buffer_append(arg, bytes, len);
        return 0;
}

// Rows that came from Consul may hold anything, and go back.
static void write_back(const struct byte_buffer *state)
{
        struct byte_buffer back = BYTE_BUFFER_INIT;
        struct store *store = store_create();
        struct store_snapshot *snapshot;

        if (store_snapshot_read(store, state->bytes, state->len) < 0)
                abort();
        snapshot = store_snapshot_gather(store);
        (void)snapshot_consul_export(snapshot, append, &back);
        store_snapshot_release(snapshot);
        store_destroy(store);
        byte_buffer_fini(&back);
}

// What is taken of a state of Consul's must be a state here.
static void convert(const uint8_t *data, size_t size)
{
        char left_out[SNAPSHOT_LEFT_OUT_MAX] = "", error[SNAPSHOT_ERROR_MAX] = "";
        struct byte_buffer state = BYTE_BUFFER_INIT;

        if (snapshot_consul_convert(data, size, "dc1", append, &state, left_out, error) == 0)
                write_back(&state);
        byte_buffer_fini(&state);
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
        if (size > 1 << 20)
                return 0;
        open_archive(data, size);
        open_packed(data, size);
        convert(data, size);
        return 0;
}
