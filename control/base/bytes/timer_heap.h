#ifndef LICTOR_BYTES_TIMER_HEAP_H
#define LICTOR_BYTES_TIMER_HEAP_H

// Timers as a binary heap, ordered by when they are due. Pure: time is an argument.

#include <stddef.h>
#include <stdint.h>

// A member of the structure that is to be woken; zeroed while it is not set.
struct deadline {
        uint64_t at_ms;
        int kind;    // for the owner, not read here
        void *owner; // likewise
        size_t slot; // position + 1; 0: not in the heap
};

struct timer_heap {
        struct deadline **heap;
        size_t count;
        size_t capacity;
};

/** Free the heap's own memory. */
void timer_heap_fini(struct timer_heap *heap);

/** Set or move a deadline. */
void timer_heap_set(struct timer_heap *heap, struct deadline *deadline, uint64_t at_ms);

/** Remove a deadline; one that is not set is ignored. */
void timer_heap_clear(struct timer_heap *heap, struct deadline *deadline);

/** The deadline that is due next; NULL when none is set. */
struct deadline *timer_heap_first(const struct timer_heap *heap);

#endif
