// Changed keyrings are written in libuv's pool. Serf asks for one write at a time.

#include <errno.h>
#include <stdlib.h>
#include <string.h>

#include "control/base/json/json_text.h"
#include "control/gossip/member/keyring_file.h"
#include "control/gossip/member/members_internal.h"

static void write_in_pool(uv_work_t *work)
{
        struct member_group *group = work->data;

        group->keyring_write.result =
            keyring_file_write(group->keyring_path, &group->keyring_write.ring);
}

static void on_written(uv_work_t *work, int status)
{
        struct member_group *group = work->data;
        int result = group->keyring_write.result;

        (void)status;
        if (result < 0)
                log_error(group->members->options.log, group->module,
                          "cannot write the keyring %s: %s", group->keyring_path,
                          strerror(-result));
        if (group->pool != NULL) {
                serf_keys_stored(pool_serf(group->pool), result, pool_now_us(group->pool));
                pool_changed(group->pool);
        }
        members_release(group->members);
}

int member_group_store_keys(void *arg, const struct keyring *ring)
{
        struct member_group *group = arg;

        if (group->keyring_path[0] == '\0')
                return 0;
        group->keyring_write.ring = *ring;
        group->keyring_write.work.data = group;
        members_hold(group->members);
        uv_queue_work(group->members->options.loop, &group->keyring_write.work, write_in_pool,
                      on_written);
        return -EINPROGRESS;
}

/* ---- In an upgrade rings pass from process to process, unless both use files ---- */

static const char *const pool_names[] = {[MEMBER_LAN] = "LAN", [MEMBER_WAN] = "WAN"};

json_t *members_hand_over_keys(const struct members *members)
{
        json_t *keys;

        if (members == NULL)
                return NULL;
        keys = json_pack("{s:s,s:b}", "Encrypt", members->options.config->gossip.key, "InFiles",
                         members->groups[MEMBER_LAN].keyring_path[0] != '\0');
        for (enum member_pool pool = 0; pool < MEMBER_POOL_COUNT; pool++) {
                const struct member_group *group = &members->groups[pool];
                char *text = keyring_to_json(&group->keyring);
                json_object_set_new(keys, pool_names[pool], json_string(text));
                free(text);
        }
        return keys;
}

bool member_group_inherit_keys(struct member_group *group)
{
        const struct members_options *options = &group->members->options;
        const char *text = json_text(options->inherited_keys, pool_names[group->which]);
        const char *configured = options->config->gossip.key;
        struct keyring_key key;
        char why[128];

        if (group->keyring_path[0] != '\0' &&
            json_is_true(json_object_get(options->inherited_keys, "InFiles")))
                return false;
        if (keyring_from_json(text, strlen(text), &group->keyring, why, sizeof(why)) < 0)
                return false;
        if (strcmp(configured, json_text(options->inherited_keys, "Encrypt")) == 0)
                return true;
        // A changed `encrypt` counts as at a restart, but a rotation under way keeps its keys.
        if (keyring_key_from_text(configured, strlen(configured), &key) == 0 &&
            keyring_use(&group->keyring, &key) == 0)
                return true;
        log_warn(options->log, "agent",
                 "the changed encrypt key is not among the gossip keys in use, which are dropped: "
                 "pool=%s",
                 pool_names[group->which]);
        return false;
}
