#include "control/cluster/feed/snapshot_load.h"

#include <stdlib.h>

#include "control/cluster/feed/feed_codec.h"
#include "control/state/store/background_work.h"
#include "control/wire/relay/relay_codec.h"

struct snapshot_load {
        struct store *store;
        struct background_work background_work;
        snapshot_load_done_fn done; // NULL: given up
        void *arg;
        bool busy, decoding, closed;
        uv_work_t work;
        struct byte_buffer bytes;
        bool is_packed;
        struct store_state *state;
        int result;
};

static void free_when_unused(struct snapshot_load *snapshot_load)
{
        if (snapshot_load->closed && !snapshot_load->decoding)
                free(snapshot_load);
}

static void finish(struct snapshot_load *snapshot_load, int result)
{
        snapshot_load->busy = false;
        snapshot_load->done(snapshot_load->arg, result);
}

static void on_settled(void *arg)
{
        finish(arg, 0);
}

static void decode(uv_work_t *work)
{
        struct snapshot_load *snapshot_load = work->data;
        struct byte_buffer plain = snapshot_load->bytes;
        int ret = 0;

        if (snapshot_load->is_packed) {
                plain = (struct byte_buffer)BYTE_BUFFER_INIT;
                ret = feed_unpack(snapshot_load->bytes.bytes, snapshot_load->bytes.len,
                                  RELAY_ANSWER_MAX, &plain);
                byte_buffer_fini(&snapshot_load->bytes);
        }
        if (ret == 0)
                ret = store_state_decode(plain.bytes, plain.len, &snapshot_load->state);
        if (ret < 0)
                snapshot_load->state = NULL;
        snapshot_load->result = ret;
        byte_buffer_fini(&plain);
}

static void on_decoded(uv_work_t *work, int status)
{
        struct snapshot_load *snapshot_load = work->data;

        (void)status;
        snapshot_load->decoding = false;
        if (snapshot_load->done == NULL) {
                store_state_discard(snapshot_load->state);
                free_when_unused(snapshot_load);
        } else if (snapshot_load->result < 0) {
                finish(snapshot_load, snapshot_load->result);
        } else {
                store_adopt(snapshot_load->store, snapshot_load->state);
                background_work_run(&snapshot_load->background_work);
        }
}

static int begin(struct snapshot_load *snapshot_load, struct byte_buffer *take_bytes,
                 bool is_packed)
{
        int ret;

        snapshot_load->bytes = *take_bytes;
        *take_bytes = (struct byte_buffer)BYTE_BUFFER_INIT;
        snapshot_load->is_packed = is_packed;
        snapshot_load->work.data = snapshot_load;
        ret = uv_queue_work(snapshot_load->background_work.idle.loop, &snapshot_load->work, decode,
                            on_decoded);
        if (ret < 0)
                byte_buffer_fini(&snapshot_load->bytes);
        else
                snapshot_load->busy = snapshot_load->decoding = true;
        return ret;
}

int snapshot_load_begin(struct snapshot_load *snapshot_load, const uint8_t *bytes, size_t len)
{
        struct byte_buffer copy = BYTE_BUFFER_INIT;

        byte_buffer_append(&copy, bytes, len);
        return begin(snapshot_load, &copy, false);
}

int snapshot_load_begin_packed(struct snapshot_load *snapshot_load, struct byte_buffer *take_bytes)
{
        return begin(snapshot_load, take_bytes, true);
}

bool snapshot_load_is_busy(const struct snapshot_load *snapshot_load)
{
        return snapshot_load->busy;
}

struct snapshot_load *snapshot_load_create(uv_loop_t *loop, struct store *store,
                                           snapshot_load_done_fn done, void *arg)
{
        struct snapshot_load *snapshot_load = calloc(1, sizeof(*snapshot_load));

        if (snapshot_load == NULL)
                return NULL;
        snapshot_load->store = store;
        snapshot_load->done = done;
        snapshot_load->arg = arg;
        background_work_init(&snapshot_load->background_work, loop, store, on_settled,
                             snapshot_load);
        return snapshot_load;
}

static void on_closed(void *arg)
{
        struct snapshot_load *snapshot_load = arg;

        snapshot_load->closed = true;
        free_when_unused(snapshot_load);
}

void snapshot_load_destroy(struct snapshot_load *take_snapshot_load)
{
        take_snapshot_load->done = NULL;
        background_work_close(&take_snapshot_load->background_work, on_closed);
}
