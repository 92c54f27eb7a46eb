/* The kinds of state that state.def declares, and the functions that make their rows. */
#ifndef CATALOGUE_KINDS_H
#define CATALOGUE_KINDS_H

#include "catalogue/features.h"
#include "catalogue/rows.h"

enum state_backup {
    STATE_OMITTED,
    STATE_CONVERTED, /* its module saves it in another form */
    STATE_SAVED,     /* the row is saved, and restored unless the cluster has it */
    STATE_COUNTER,   /* likewise, but restored if it is higher than the cluster's */
    STATE_FRESH,     /* likewise, but restored only into an empty cluster */
};

enum state_standby { STATE_LOCAL, STATE_COPIED };

/* Whether the recovery from a lost majority may write it. */
enum state_recovery { STATE_KEPT, STATE_CHANGED };

enum state_deletion {
    STATE_NEVER,
    STATE_ON_REQUEST,
    STATE_WITH_TOPIC, /* soft_delete_end finds the rows by the topic's ID */
    STATE_WITH_OWNER, /* its module deletes it together with what it describes */
    STATE_WHEN_DONE,  /* when the work that it stands for ends or expires */
    STATE_OLDEST,     /* at the limit */
};

struct state_kind {
    const char *name; /* NULL: it is not declared, and is neither saved nor copied */
    enum view_level level;
    enum state_backup backup;
    enum state_standby standby;
    enum state_recovery recovery;
    enum state_deletion deletion;
};

enum meta_key {
#define META(key, ...) META_KEY_##key,
#include "catalogue/state.def"
    META_KEY_END
};

enum topic_state {
#define TOPIC(key, ...) TOPIC_STATE_##key,
#include "catalogue/state.def"
    TOPIC_STATE_END
};

/* In the order of state.def, followed by 0. */
extern const enum table_id state_tables[TABLE_ID_END];

const struct state_kind *state_of_table(enum table_id id);
const struct state_kind *state_of_meta(enum meta_key key);
const struct state_kind *state_of_row(const struct row *r); /* reads only the key cells */

const char *meta_name(enum meta_key key);
enum meta_key meta_key_of(struct slice name); /* META_KEY_END: it has none */
struct row meta_row(enum meta_key key, int64_t number, struct slice content);
/* For a name that is computed. Asserts that it has a key. */
struct row meta_row_named(const char *name, int64_t number, struct slice content);

const char *topic_state_name(enum topic_state key);
enum topic_state topic_state_of(struct slice name); /* TOPIC_STATE_END: it is a setting */
/* The partition in the name of a row of this kind; -1 for any other name. */
int32_t topic_state_partition(enum topic_state key, struct slice name);

/* Rows of config, which borrow from the arguments. */
struct row config_row(struct slice topic_id, struct slice name, struct slice value);
struct row topic_state_row(struct slice topic_id, enum topic_state key, struct slice value);
struct row partition_state_row(struct slice topic_id, enum topic_state key, int32_t partition,
                               struct slice value, struct arena *a);

#endif
