#include "catalogue/standby/checkpoint_rows.h"

#include "base/codec.h"
#include "base/mem.h"
#include "catalogue/values.h"

struct part_checkpoint {
    struct site_checkpoint checkpoint;
    struct arena arena;      /* for its producers and endings */
    struct bytes partitions; /* its partitions */
};

const struct site_checkpoint *view_checkpoint(const struct view *v)
{
    static const struct site_checkpoint none;
    const struct part_checkpoint *p =
        v->site.version > 0 ? full_of(v)->parts.meta.checkpoint : NULL;
    return p ? &p->checkpoint : &none;
}

bool view_checkpoint_is_decided(const struct view *v)
{
    const struct site_checkpoint *c = view_checkpoint(v);
    return c->state == CHECKPOINT_DECIDED && c->term == v->site.status.term;
}

struct row checkpoint_row(const struct site_checkpoint *c, struct arena *a)
{
    struct bytes content = {0};
    pack_checkpoint(&content, c, VIEW_LEVEL_FIFTH);
    return meta_row(META_KEY_CHECKPOINT, 0, pack_to_text(&content, a));
}

struct row checkpoint_topic_row(const struct checkpoint_partition *first, size_t n, struct arena *a)
{
    struct bytes name = {0}, content = {0};
    bytes_add_str(&name, meta_name(META_KEY_CHECKPOINT_TOPIC));
    hex_add(&name, slice_of(first->at.topic.bytes, sizeof first->at.topic.bytes));
    pack_checkpoint_topic(&content,
                          &(struct site_checkpoint){.partition = first, .partitions_n = n},
                          VIEW_LEVEL_FIFTH);
    struct row r =
        meta_row_named(arena_strdup(a, bytes_slice(&name)), 0, pack_to_text(&content, a));
    bytes_free(&name);
    return r;
}

static struct unpack checkpoint_content(const struct row *r, struct arena *a)
{
    struct slice text = r->cell[META_CONTENT].b;
    return unpack_of_text(text, arena_alloc(a, text.n + 1), text.n + 1);
}

/* Hexadecimal names sort like the IDs. */
static void read_checkpoint_topics(struct catalogue *c, struct part_checkpoint *p)
{
    struct arena scratch;
    arena_init(&scratch, 0);
    sqlite3_stmt *st =
        rows_query(&c->rows, "SELECT * FROM meta WHERE name GLOB 'checkpoint/*' ORDER BY name");
    while (rows_step(st)) {
        struct row r;
        struct site_checkpoint topic = {0};
        rows_column_row(st, TABLE_META, &r);
        struct unpack u = checkpoint_content(&r, &scratch);
        if (unpack_checkpoint_topic(&u, &scratch, &topic))
            bytes_add(&p->partitions, topic.partition,
                      topic.partitions_n * sizeof *topic.partition);
        arena_reset(&scratch);
    }
    (void)sqlite3_finalize(st);
    arena_free(&scratch);
    p->checkpoint.partition = (const void *)p->partitions.p;
    p->checkpoint.partitions_n = p->partitions.n / sizeof *p->checkpoint.partition;
}

struct part_checkpoint *part_checkpoint_make(struct catalogue *c)
{
    struct row r;
    struct part_checkpoint *p = MEM_NEW(struct part_checkpoint);
    arena_init(&p->arena, 0);
    if (!meta_get(c, meta_name(META_KEY_CHECKPOINT), &r))
        return p;
    struct unpack u = checkpoint_content(&r, &p->arena);
    if (!unpack_checkpoint(&u, &p->arena, &p->checkpoint))
        p->checkpoint = (struct site_checkpoint){.state = CHECKPOINT_AWAITED};
    p->checkpoint.version = r.rev;
    read_checkpoint_topics(c, p);
    return p;
}

void part_checkpoint_free(struct part_checkpoint *p)
{
    arena_free(&p->arena);
    bytes_free(&p->partitions);
    mem_free(p);
}
