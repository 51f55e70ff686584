#include "control/api/request/near.h"

#include <string.h>

#include "control/api/request/context.h"
#include "control/api/request/forward.h"
#include "control/state/acl/visible.h"

void api_near_begin(struct api_near *near, const struct api_read *read, struct json_writer *w,
                    api_item_fn write)
{
        const char *from = http_request_param(read->request, "near");

        *near = (struct api_near){.read = read,
                                  .w = w,
                                  .write = write,
                                  .is_barred = api_is_barred(read->request, ACL_NODE)};
        if (from != NULL && strcmp(from, "_agent") == 0)
                from = api_asking_node(read->api, read->request);
        nearest_init(&near->list, read->api->agent->store, from);
}

void api_near_begin_instances(struct api_near *near, const struct api_read *read,
                              struct json_writer *w, api_item_fn write)
{
        api_near_begin(near, read, w, write);
        near->is_barred = !acl_sees_any_instance(api_identity(read->request));
}

void api_near_put(struct api_near *near, const char *node, const void *item)
{
        if (near->list.from == NULL)
                api_write_item(near->read, near->w, NULL, near->write, item);
        else
                nearest_add(&near->list, node, item);
}

bool api_near_wants_more(const struct api_near *near)
{
        return !api_list_is_settled(near->read->request, near->is_barred);
}

void api_near_end(struct api_near *near)
{
        nearest_sort(&near->list);
        for (size_t i = 0; i < near->list.count; i++)
                api_write_item(near->read, near->w, NULL, near->write, nearest_at(&near->list, i));
        nearest_fini(&near->list);
}
