/* Queries about join tokens. */
#include "catalogue/joins.h"

#include "base/codec.h"
#include "base/json.h"
#include "catalogue/internal.h"
#include "catalogue/tokens.h"

#include <string.h>

bool catalogue_join_secret(struct catalogue *c, struct slice token_id, int64_t now_ms,
                           uint8_t secret[32], int32_t *node_id)
{
    struct row row = row_new(TABLE_TOKEN);
    row.cell[TOKEN_ID].b = token_id;
    bool found = rows_get(&c->rows, &row, &c->scratch) && row.cell[TOKEN_EXPIRES].i > now_ms &&
                 row.cell[TOKEN_SECRET].b.n == TOKEN_SECRET_BYTES;
    if (found) {
        memcpy(secret, row.cell[TOKEN_SECRET].b.p, TOKEN_SECRET_BYTES);
        *node_id = (int32_t)row.cell[TOKEN_NODE].i;
    }
    arena_reset(&c->scratch);
    return found;
}

void catalogue_join_tokens(struct catalogue *c, int64_t now_ms, struct bytes *out)
{
    struct json_writer w;
    char until[TIME_TEXT_SIZE];
    sqlite3_stmt *st = rows_query(&c->rows, "SELECT * FROM join_token ORDER BY node");
    json_writer_init(&w, out);
    json_begin_array(&w);
    while (rows_step(st)) {
        struct row r;
        rows_column_row(st, TABLE_TOKEN, &r);
        if (r.cell[TOKEN_EXPIRES].i <= now_ms)
            continue;
        time_text(r.cell[TOKEN_EXPIRES].i, until);
        json_begin_object(&w);
        json_member_text(&w, "id", r.cell[TOKEN_ID].b);
        json_member_int(&w, "node", r.cell[TOKEN_NODE].i);
        json_member_cstr(&w, "expires_at", until);
        json_end_object(&w);
    }
    json_end_array(&w);
    sqlite3_finalize(st);
}
