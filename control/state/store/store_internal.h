#ifndef CONTROL_STATE_STORE_STORE_INTERNAL_H
#define CONTROL_STATE_STORE_STORE_INTERNAL_H

/**
 * Every change of a row goes through store_put(), which updates all indexes of its table and adds
 * the change to the journal. A commit makes indexes and the change feed of the journal, an abort
 * undoes it.
 */

#include "control/state/records/record_key.h"
#include "control/state/store/store_write.h"

/* The last index that concerned a node or service name, kept outside of the records. */
struct store_mark {
        uint64_t index;
        uint32_t instance_count; /* of a service name, which is removed with the last one */
        uint32_t key_len;
        bool is_pinned; /* see store_pin_service(); it counts as an instance */
        uint8_t key[];
};

/* The tables' indexes, and two of marks. */
struct store_tables {
        struct btree *nodes;
        struct btree *nodes_by_id;
        struct btree *nodes_by_address;
        struct btree *services;         /* by node, id */
        struct btree *services_by_name; /* by name, node, id */
        struct btree *services_by_address;
        struct btree *services_in_mesh;
        struct btree *checks;             /* by node, check id */
        struct btree *checks_by_instance; /* by node, service id, check id */
        struct btree *checks_by_service;  /* by service name, node, check id */
        struct btree *queries;            /* by id */
        struct btree *queries_by_name;
        struct btree *queries_by_service;
        struct btree *queries_by_session;
        struct btree *catch_all_queries;   /* by id */
        struct btree *sessions;            /* by id */
        struct btree *sessions_by_node;    /* by node, id */
        struct btree *kv;                  /* by key */
        struct btree *kv_by_session;       /* locked ones by session, key */
        struct btree *tombstones;          /* by key */
        struct btree *tombstones_by_index; /* by index, key */
        struct btree *coordinates;         /* by node, segment */
        struct btree *settings;            /* by name */
        struct btree *documents;           /* by kind, name */
        struct btree *node_marks;
        struct btree *service_marks;
        uint64_t table_index[STORE_TABLE_COUNT];
        uint64_t vanished_index; /* when a service name was last removed */
        uint64_t applied_index;
        uint64_t newest_row_index; /* above that in a copy that keeps the indexes of its source */
        uint64_t index_offset;     /* added to indexes of the log; see store_index_offset() */
};

struct store_listener {
        store_listener_fn fn;
        void *arg;
        bool takes_parts; /* of the catalog */
};

/* A key whose watches are to fire; points into a record that lives until the next command. */
struct store_touch {
        enum store_watch_kind kind;
        uint32_t key_len;
        const uint8_t *key;
};

/*
 * The format of a snapshot: a magic, one version byte, then msgpack: the applied index, the index
 * offset, the table indexes, the vanished index; for each table its row count and rows (create
 * index, modify index, value); the marks of nodes and services in key order, whose number follows
 * from the rows. Until the first document is set the version without them is written, which
 * release 0.1.0 reads.
 */
#define SNAPSHOT_VERSION              6
#define SNAPSHOT_VERSION_NO_DOCUMENTS 5
#define SNAPSHOT_VERSION_OLDEST       4 /* without the index offset */
extern const uint8_t store_snapshot_magic[8];

static inline int snapshot_table_count(uint8_t version)
{
        return version > SNAPSHOT_VERSION_NO_DOCUMENTS ? STORE_TABLE_COUNT : STORE_DOCUMENTS;
}

/* Objects that were removed from the tables but are still in use: a list of blocks of pointers. */
struct store_retired {
        struct store_retired_block *first, *last;
};

/*
 * A snapshot shares the nodes of indexes, rows and marks with the store. Rows and marks that are
 * removed from the tables go to the newest snapshot that may contain them. When it is released the
 * next older one inherits them, and store_collect() frees those that it does not contain.
 */
struct store_snapshot {
        struct store *store;
        struct store_snapshot *older, *newer;
        struct store_tables tables; /* frozen */
        size_t ref_count;
        struct store_retired records; /* a reference each */
        struct store_retired marks;
        struct store_retired inherited_records, inherited_marks;
        struct store_snapshot *next_heir; /* of those that have inherited any */
        bool is_heir;
        struct store_old_tables *old_tables; /* which a restored snapshot has replaced */
};

/* A state read from a snapshot, not in a store yet. */
struct store_state {
        struct store_tables tables;
};

/* One of two versions of a table that are compared. */
struct store_side {
        struct btree_cursor cursor;
        union store_row row;
        const uint8_t *key;
        size_t key_len;
};

/* The progress of replacing the state. */
struct store_settling {
        bool taken_over;        /* by the heir */
        enum store_table table; /* being compared */
        bool walking;           /* the comparison of the table has begun */
        struct store_side old, new;
};

/* The progress of telling a draft's changes. */
struct store_telling {
        bool is_open;
        size_t catalog_len; /* changes of the catalog, which come first in the journal */
        size_t told;        /* changes */
};

struct store {
        struct store_tables tables;
        struct store_change *journal; /* holds a reference to each row in it */
        size_t journal_len;
        size_t journal_capacity;
        uint64_t open_index;     /* of the command being applied, 0 between commands */
        uint64_t newest_before;  /* tables.newest_row_index before it */
        const char *marked_node; /* whose services it has marked last, while it is sealed */
        uint64_t time_ms;        /* see store_set_time() */
        struct store_listener listeners[STORE_LISTENER_MAX];
        unsigned listener_count;
        bool telling;
        bool expects_more;
        struct work_meter *meter; /* of walks; may be NULL in a view */
        struct work_meter own_meter;
        struct store_snapshot *newest;
        struct store_snapshot *first_heir;
        struct store_retired garbage_records; /* freed a few with each command */
        struct store_retired garbage_marks;
        struct store_old_tables *garbage_tables;
        bool has_garbage_nodes; /* an index may */
        struct store *former;   /* the old state's tables, while it is being replaced */
        struct store_settling settling;
        struct store_telling parts;
        struct store_snapshot *base; /* of a draft: the state that it began with; else NULL */
        struct store_heir heir;
        uint64_t restore_count;
        struct watch_hub *watches;
        struct store_touch *touched; /* by the present command */
        size_t touched_len;
        size_t touched_capacity;
};

void store_tables_init(struct store_tables *t);
/** Releases every record. */
void store_tables_fini(struct store_tables *t);

/**
 * Put one row's new record in place of its old one in every index of its table.
 * @before  NULL when the row is new; stays referenced: the tables' reference passes to the caller.
 * @after   NULL when the row goes; the caller's reference passes to the tables.
 */
void store_tables_put(struct store_tables *t, enum store_table table, union store_row before,
                      union store_row after);

/** Change a row between begin and commit, and add the change to the journal. */
void store_put(struct store *s, enum store_table table, union store_row before,
               union store_row after);

/** Add a change to the journal without making it; takes both references. */
void store_note(struct store *s, enum store_table table, union store_row before,
                union store_row after);

/** Have a key's watches fire after the command. */
void store_touch(struct store *s, enum store_watch_kind kind, const uint8_t *key, size_t key_len);

/** Begin to compare two versions of a table. */
void store_sides_begin(struct store *s, enum store_table table, const struct btree *old,
                       const struct btree *new);
/**
 * Compare up to @limit rows and add the differences to the journal.
 * returns  the unused part of @limit, above 0 at the end.
 */
size_t store_sides_note(struct store *s, enum store_table table, size_t limit);

/**
 * Read a snapshot into tables made by store_tables_init.
 * returns  as store_snapshot_read; on failure the tables hold what had been read.
 */
int store_tables_read(struct store_tables *t, const uint8_t *bytes, size_t len);

/** Call the listeners with the journal, fire the watches of touched keys, and empty both. */
void store_tell(struct store *s, uint64_t index);

/** Move the marks and indexes for the open command, and close it. */
void store_seal(struct store *s);

/** Tell the next part of a merged draft's changes. */
void store_tell_part(struct store *s);

/** Drop the last @count changes of the journal, which have been told. */
void store_forget_changes(struct store *s, size_t count);

/** Give @draft forks of the indexes; take them back, with the marks that it has replaced. */
void store_fork(struct store *s, struct store *draft);
void store_join(struct store *s, struct store *draft);

/** Release a record that was removed from the tables once no snapshot uses it. */
void store_retire_record(struct store *s, const struct record *take_record);

/** Likewise free the tables that a restored snapshot has replaced. @tables  copied. */
void store_retire_tables(struct store *s, const struct store_tables *tables);

/**
 * Free up to @limit unused records and marks.
 * returns  the unused part of @limit.
 */
size_t store_collect(struct store *s, size_t limit);

#define STORE_INDEX_MAX 5

/** A table's indexes; the first orders snapshots. */
unsigned store_table_index_count(enum store_table table);
struct btree **store_table_index_at(struct store_tables *t, enum store_table table, unsigned i);

const struct btree *store_table_rows(const struct store_tables *t, enum store_table table);
/** Set up a table's new first index: those of keys tell the largest index below a prefix. */
void store_table_prepare(struct store_tables *t, enum store_table table);

/** A row's keys in its table's indexes, empty where it is not in one. @row  may be NULL. */
void store_row_keys(union store_row row, struct btree_entry keys[STORE_INDEX_MAX]);

void store_delete_coordinates(struct store *s, const char *node);

/** Move the index of a kind of documents to that of the open command. */
void store_advance_kind(struct store *s, const char *kind);

/** End the sessions that depend on a check, or on a node. */
void store_invalidate_check(struct store *s, const char *node, const char *check_id);
void store_invalidate_node(struct store *s, const char *node);

/**
 * Marks, by lower-cased name: insert one if it is missing; set one's index and return it for
 * further changes, or NULL when it is missing; remove one. @marks  one of the store's indexes.
 */
struct store_mark *store_mark_create(const uint8_t *key, size_t key_len, uint64_t index);
void store_mark_add(struct btree *marks, const uint8_t *key, size_t key_len, uint64_t index);
struct store_mark *store_mark_change(struct store *s, struct btree *marks, const uint8_t *key,
                                     size_t key_len, uint64_t index);
void store_mark_drop(struct store *s, struct btree *marks, const uint8_t *key, size_t key_len);

/** Look up a key that consists of parts. */
void *store_find(const struct btree *ix, const char *const parts[], size_t part_count);

/** Begin a walk over the keys of one of @s's indexes that begin with these parts, or bytes. */
void store_seek(const struct store *s, const struct btree *ix, const char *const parts[],
                size_t part_count, struct store_iter *it);
void store_seek_bytes(const struct store *s, const struct btree *ix, const uint8_t *prefix,
                      size_t prefix_len, struct store_iter *it);

#endif
