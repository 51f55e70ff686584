// Commands that are too large for one turn of the loop: written to a draft, told in parts.

#include "control/base/bytes/memory.h"
#include "control/state/store/store_internal.h"
#include <assert.h>
#include <stdlib.h>

// The size of a step, each well below a millisecond.
#define CHANGES_STEP 256u
#define TOUCHES_STEP 1024u

struct store *store_draft_begin(struct store *s)
{
        struct store *draft = memory_get_zeroed(1, sizeof(*draft));

        assert(!store_is_busy(s));
        store_fork(s, draft);
        return draft;
}

static bool is_of_catalog(const struct store_change *change)
{
        return change->table <= STORE_QUERIES;
}

void store_draft_commit(struct store *draft)
{
        struct store_change *sorted = memory_get(draft->journal_len * sizeof(*sorted));
        size_t count = 0;

        store_seal(draft);
        for (size_t i = 0; i < draft->journal_len; i++)
                if (is_of_catalog(&draft->journal[i]))
                        sorted[count++] = draft->journal[i];
        draft->parts.catalog_len = count;
        for (size_t i = 0; i < draft->journal_len; i++)
                if (!is_of_catalog(&draft->journal[i]))
                        sorted[count++] = draft->journal[i];
        free(draft->journal);
        draft->journal = sorted;
        draft->journal_capacity = count;
}

void store_draft_merge(struct store *s, struct store *take_draft)
{
        assert(take_draft->open_index == 0 && s->journal_len == 0);
        store_join(s, take_draft);
        free(s->journal);
        free(s->touched);
        s->journal = take_draft->journal;
        s->journal_len = take_draft->journal_len;
        s->journal_capacity = take_draft->journal_capacity;
        s->touched = take_draft->touched;
        s->touched_len = take_draft->touched_len;
        s->touched_capacity = take_draft->touched_capacity;
        s->parts = (struct store_telling){true, take_draft->parts.catalog_len, 0};
        free(take_draft);
}

static size_t at_most(size_t count, size_t limit)
{
        return count < limit ? count : limit;
}

static void tell_listeners(struct store *s)
{
        struct store_telling *t = &s->parts;
        const bool in_catalog = t->told < t->catalog_len;
        const size_t count =
            at_most((in_catalog ? t->catalog_len : s->journal_len) - t->told, CHANGES_STEP);

        for (unsigned i = 0; i < s->listener_count; i++) {
                const struct store_listener *l = &s->listeners[i];

                if (l->takes_parts || !in_catalog)
                        l->fn(l->arg, s->tables.applied_index, s->journal + t->told, count);
                else if (t->told == 0)
                        l->fn(l->arg, s->tables.applied_index, s->journal, t->catalog_len);
        }
        t->told += count;
}

// The arrays shrink as they are worked off, since unmapping one at once would take a long turn.
static void fire_watches(struct store *s)
{
        for (size_t n = at_most(s->touched_len, TOUCHES_STEP); n > 0; n--) {
                const struct store_touch *touch = &s->touched[--s->touched_len];

                watch_notify(s->watches, touch->kind, touch->key, touch->key_len);
        }
        s->touched = memory_resize(s->touched, s->touched_len * sizeof(*s->touched));
        s->touched_capacity = s->touched_len;
}

static void forget_changes(struct store *s)
{
        store_forget_changes(s, at_most(s->journal_len, CHANGES_STEP));
        s->journal = memory_resize(s->journal, s->journal_len * sizeof(*s->journal));
        s->journal_capacity = s->journal_len;
        s->parts.is_open = s->journal_len > 0;
}

void store_tell_part(struct store *s)
{
        s->telling = true;
        if (s->parts.told < s->journal_len)
                tell_listeners(s);
        else if (s->touched_len > 0)
                fire_watches(s);
        else
                forget_changes(s);
        s->telling = false;
}

bool store_is_telling_parts(const struct store *s)
{
        return s->parts.is_open;
}
