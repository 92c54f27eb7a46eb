/* Queries about join tokens. */
#include "catalogue/access/joins.h"

#include "base/codec.h"
#include "base/json.h"
#include "catalogue/access/tokens.h"
#include "catalogue/internal.h"

#include <string.h>

bool join_secret_read(struct slice column, struct join_secret *out)
{
    out->is_digest = column.n == 1 + TOKEN_SECRET_BYTES && column.p[0] == TOKEN_DIGEST_MARK;
    if (out->is_digest)
        column = slice_from(column, 1);
    if (column.n != TOKEN_SECRET_BYTES)
        return false;
    memcpy(out->bytes, column.p, TOKEN_SECRET_BYTES);
    return true;
}

bool catalogue_join_secret(struct catalogue *c, struct slice token_id, int64_t now_ms,
                           struct join_secret *out)
{
    struct row row = row_new(TABLE_TOKEN);
    row.cell[TOKEN_ID].b = token_id;
    bool found = rows_get(&c->rows, &row, &c->scratch) && row.cell[TOKEN_EXPIRES].i > now_ms &&
                 join_secret_read(row.cell[TOKEN_SECRET].b, out);
    arena_reset(&c->scratch);
    return found;
}

void catalogue_join_tokens(struct catalogue *c, int64_t now_ms, struct bytes *out)
{
    struct json_writer w;
    sqlite3_stmt *st = rows_query(&c->rows, "SELECT * FROM join_token ORDER BY node");
    json_writer_init(&w, out);
    json_begin_array(&w);
    while (rows_step(st)) {
        struct row r;
        rows_column_row(st, TABLE_TOKEN, &r);
        if (r.cell[TOKEN_EXPIRES].i <= now_ms)
            continue;
        json_begin_object(&w);
        json_member_text(&w, "id", r.cell[TOKEN_ID].b);
        json_member_int(&w, "node", r.cell[TOKEN_NODE].i);
        json_member_time(&w, "expires_at", r.cell[TOKEN_EXPIRES].i);
        json_name(&w, "automatic");
        json_put_bool(&w, join_is_automatic(r.cell[TOKEN_ID].b));
        json_end_object(&w);
    }
    json_end_array(&w);
    sqlite3_finalize(st);
}

/* A copy on a node that is down does not count, because its disk may be the one that is lost. */
static bool is_last_copy(const struct view *v, const struct view_partition *p, int32_t node)
{
    for (int32_t i = 0; i < p->isr_n; i++) {
        const struct view_node *other = view_node_by_id(v, p->isr[i]);
        if (other && other->id != node && !other->fenced)
            return false;
    }
    return view_ids_have(p->replicas, p->replicas_n, node);
}

struct last_copies view_last_copies(const struct view *v, int32_t node)
{
    struct last_copies found = {0};
    const struct view_node *n = view_node_by_id(v, node);
    if (!n || view_node_is_gone(n) || slice_eq_str(n->state, "joining"))
        return found; /* no data directory with records can return */
    for (size_t i = 0; i < v->topics_all_n; i++) {
        const struct view_topic *t = view_topic_at(v, i);
        for (int32_t k = 0; k < t->partitions_n; k++)
            if (is_last_copy(v, &t->partition[k], node) && found.n++ == 0) {
                found.topic = t->name;
                found.partition = k;
            }
    }
    return found;
}
