#include <assert.h>
#include <string.h>

#include "dataplane/capture/dissect.h"
#include "dataplane/capture/filter.h"

static_assert(CAPTURE_STEP_MAX <= 64, "the stack of truth values is one word");

struct question {
        int type;
        char name[DISSECT_NAME_SIZE];
};

static bool holds(const struct capture_step *step, int order)
{
        return (step->comparison & (order < 0   ? CAPTURE_LESS
                                    : order > 0 ? CAPTURE_MORE
                                                : CAPTURE_EQUAL)) != 0;
}

// @value  negative when the record has none.
static bool test_number(const struct capture_step *step, int value)
{
        return value >= 0 && holds(step, value - step->number);
}

static bool test_text(const struct capture_step *step, const char *text)
{
        if (text == NULL || *text == '\0')
                return false;
        if ((step->comparison & CAPTURE_SUBSTRING) != 0)
                return holds(step, strstr(text, step->text) == NULL);
        return holds(step, strcmp(text, step->text));
}

static bool test_address(const struct capture_step *step, uint8_t ip_version,
                         const uint8_t *address)
{
        const unsigned whole = step->number / 8u, bits = step->number % 8u;
        const bool is_inside =
            ip_version == step->ip_version && memcmp(address, step->address, whole) == 0 &&
            (bits == 0 || (address[whole] ^ step->address[whole]) >> (8 - bits) == 0);

        return ip_version != 0 && holds(step, !is_inside);
}

static bool test(const struct capture_step *step, const struct capture_record *r,
                 const struct question *question)
{
        switch (step->opcode) {
        case CAPTURE_NAME:
                return test_text(step, question->name);
        case CAPTURE_TYPE:
                return test_number(step, question->type);
        case CAPTURE_RCODE:
                return test_number(step, dissect_rcode(&r->answer));
        case CAPTURE_CLIENT:
                return test_address(step, r->flow.ip_version, r->flow.client.address);
        case CAPTURE_SERVER:
                return test_address(step, r->flow.ip_version, r->flow.server.address);
        case CAPTURE_PORT:
                return r->flow.server.port != 0 && test_number(step, r->flow.client.port);
        case CAPTURE_SIZE:
                return r->answer.length > 0 && test_number(step, r->answer.message_length);
        case CAPTURE_ANSWERS:
                return test_number(step, dissect_answer_count(&r->answer));
        case CAPTURE_DROP:
                return test_text(step, r->drop_reason);
        case CAPTURE_IS_DROPPED:
                return r->drop_reason != NULL;
        case CAPTURE_IS_TRUNCATED:
                return dissect_is_truncated(&r->answer);
        case CAPTURE_IS_SLOW:
                return r->path == CAPTURE_SLOW;
        case CAPTURE_IS_TCP:
                return r->path == CAPTURE_TCP;
        default:
                return r->path != CAPTURE_TCP && r->flow.server.port != 0;
        }
}

bool capture_filter_matches(const struct capture_filter *filter,
                            const struct capture_record *record)
{
        struct question question;
        uint64_t stack = 1; // the top is the lowest bit

        question.name[0] = '\0';
        question.type =
            filter->reads_question ? dissect_question(&record->query, question.name) : -1;
        for (unsigned i = 0; i < filter->step_count; i++) {
                const struct capture_step *step = &filter->steps[i];

                if (step->opcode == CAPTURE_OR)
                        stack = stack >> 1 | (stack & 1);
                else if (step->opcode == CAPTURE_AND)
                        stack = stack >> 1 & (stack | ~UINT64_C(1));
                else if (step->opcode == CAPTURE_NOT)
                        stack ^= 1;
                else
                        stack = stack << 1 | (test(step, record, &question) ? 1u : 0u);
        }
        return (stack & 1) != 0;
}
