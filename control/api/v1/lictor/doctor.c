// GET /v1/lictor/doctor. The host is examined in libuv's pool, for one request at a time, so that a
// disk that hangs occupies one thread.

#include "control/agent/doctor/doctor.h"

#include <stdlib.h>

#include "control/api/request/forward.h"
#include "control/api/request/read.h"
#include "control/api/request/write.h"
#include "control/api/v1/lictor/lictor_internal.h"

struct examination {
        uv_work_t work;
        struct api_lictor *lictor; // NULL after its end
        struct api_pending *pending;
        struct doctor_facts *facts;
};

static void examine(uv_work_t *work)
{
        struct examination *examination = work->data;

        doctor_gather_facts(examination->facts);
}

static void on_examined(uv_work_t *work, int status)
{
        struct examination *examination = work->data;
        struct http_request *request = api_pending_end(examination->pending, NULL);

        (void)status;
        if (examination->lictor != NULL)
                examination->lictor->examination = NULL;
        if (request != NULL) {
                json_t *report = doctor_apply_rules(examination->facts);

                if (report != NULL)
                        api_reply_value(request, report);
                else
                        http_reply_text(request, 500, "out of memory");
        }
        free(examination->facts);
        free(examination);
}

void api_lictor_abandon_examination(struct api_lictor *lictor)
{
        if (lictor->examination != NULL)
                lictor->examination->lictor = NULL;
}

void api_lictor_doctor(struct http_request *request, void *app)
{
        struct api *api = app;
        struct examination *examination;
        struct api_pending *pending = NULL;
        struct doctor_facts *facts;

        if (!api_check_datacenter(api, request))
                return;
        if (api->lictor->examination != NULL) {
                http_reply_text(request, 429,
                                "Another examination is under way; if that lasts, the disk or a "
                                "name server hangs");
                return;
        }
        facts = doctor_facts_create(api->agent->config, &api->agent->input);
        examination = malloc(sizeof(*examination));
        if (facts == NULL || examination == NULL)
                http_reply_text(request, 500, "out of memory");
        else
                pending = api_pending_create(api, request);
        if (pending == NULL) {
                free(facts);
                free(examination);
                return;
        }
        doctor_add_agent(facts, api->agent);
        *examination = (struct examination){{.data = examination}, api->lictor, pending, facts};
        api->lictor->examination = examination;
        uv_queue_work(&api->agent->loop, &examination->work, examine, on_examined);
}
