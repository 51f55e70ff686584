#include <errno.h>
#include <string.h>

#include "control/local/services/local_internal.h"
#include "control/wire/relay/relay.h"

// Reports are the commands by which the agent writes its own rows. They carry a stamp, so that an
// older one cannot overwrite a newer one (control/state/fsm/report_order.h).

// How long reports go without a stamp after a server of an older release has refused one.
#define UNSTAMPED_MS 60000u

struct report_stamp local_next_stamp(struct local_state *local)
{
        if (!local->options.stamps_reports ||
            uv_now(local->options.loop) < local->unstamped_until_ms)
                return (struct report_stamp){0, 0};
        local->stamp.number++;
        return local->stamp;
}

// Older servers have only these words for a command that they do not know.
static bool is_unknown_to_server(const struct error *error)
{
        return strcmp(error->text, strerror(ENOTSUP)) == 0 ||
               strcmp(error->text, COMMAND_TOO_NEW_TEXT) == 0;
}

bool local_must_report_again(struct local_state *local, struct report_stamp sent,
                             const struct fsm_result *result)
{
        if (sent.number == 0)
                return false;
        // Only in place of the refused epoch: a late answer must not bring an earlier one back.
        if (result->refused && sent.epoch == local->stamp.epoch)
                local->stamp.epoch = result->index;
        if (result->refused)
                return true;
        if (!is_unknown_to_server(&result->error))
                return false;
        local->unstamped_until_ms = uv_now(local->options.loop) + UNSTAMPED_MS;
        return true;
}

// Whether no leader has judged the report.
static bool is_outage(const struct fsm_result *result)
{
        const char *text = result->error.text;

        return result->error.code == ERROR_NO_LEADER || strcmp(text, RELAY_NO_SERVERS_TEXT) == 0 ||
               strstr(text, "rpc error making call: EOF") != NULL ||
               strstr(text, "i/o deadline reached") != NULL ||
               strstr(text, "connection lost") != NULL || strstr(text, "leadership lost") != NULL;
}

// Reads the catalog again, as it may have lost something that the change needs.
static void on_retry(uv_timer_t *timer)
{
        local_sync(timer->data);
}

bool local_push_note_result(struct local_state *local, const struct fsm_result *result,
                            const char *failed)
{
        uv_timer_t *timer = &local->retry_timer;

        if (fsm_result_ok(result)) {
                local->retry_ms = LOCAL_RETRY_MS;
                return true;
        }
        local_report_failure(local, failed, result->error.text);
        if (local->closing)
                return false;
        // One timer for all failed pushes. The wait grows only while a leader refuses them.
        if (is_outage(result)) {
                if (!uv_is_active((uv_handle_t *)timer) ||
                    uv_timer_get_due_in(timer) > 2 * (uint64_t)LOCAL_RETRY_MS)
                        uv_timer_start(timer, on_retry, local_outage_delay_ms(local), 0);
        } else if (!uv_is_active((uv_handle_t *)timer)) {
                uv_timer_start(timer, on_retry, local_retry_delay_ms(local), 0);
        }
        return false;
}
