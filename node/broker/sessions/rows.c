/* The row of one request: its memory, the calls of its handler, and its encoded response.
 * Responding only marks the connection as ready. requests.c acts on that later in the step. */
#include "broker/sessions/quotas.h"
#include "broker/sessions/requests.h"
#include "broker/sessions/sessions.h"

#include "wire/describe.h"

enum { FREE_ROWS_MAX = 1024, ROW_ARENA_KEEP_BYTES = 64 << 10 };

struct request_row *request_row_new(struct broker *b)
{
    struct request_row *row = b->sessions.free_rows;
    if (row) {
        b->sessions.free_rows = row->next;
        b->sessions.free_rows_n--;
        struct arena kept = row->arena;
        memset(row, 0, sizeof *row);
        row->arena = kept;
    } else {
        row = MEM_NEW(struct request_row);
        arena_init(&row->arena, 0);
    }
    row->id = ++b->sessions.next_row_id;
    row->received_ms = b->now_ms;
    idmap_put(&b->sessions.rows, row->id, row);
    return row;
}

void request_row_free(struct broker *b, struct request_row *row)
{
    ASSERT(row->state != ROW_DUE);
    idmap_remove(&b->sessions.rows, row->id);
    deadlines_remove(&b->sessions.deadlines, &row->deadline);
    for (size_t i = 0; i < row->send_n; i++)
        buf_unref(row->send[i].buf);
    backlog_remove(b, row);
    buf_unref(row->frame);
    row->frame = NULL;
    if (b->sessions.free_rows_n < FREE_ROWS_MAX && row->arena.used_bytes <= ROW_ARENA_KEEP_BYTES) {
        arena_reset(&row->arena);
        row->next = b->sessions.free_rows;
        b->sessions.free_rows = row;
        b->sessions.free_rows_n++;
    } else {
        arena_free(&row->arena);
        mem_free(row);
    }
}

void request_rows_free_all(struct broker *b)
{
    struct request_row *row;
    size_t at = 0;
    while ((row = idmap_next(&b->sessions.rows, &at))) {
        ASSERT(!row->conn);
        request_row_free(b, row);
        at = 0; /* the map changed */
    }
    while ((row = b->sessions.free_rows)) {
        b->sessions.free_rows = row->next;
        arena_free(&row->arena);
        mem_free(row);
    }
}

struct request_row *row_by_id(const struct broker *b, uint64_t id)
{
    return idmap_get(&b->sessions.rows, id);
}

void row_set_deadline(struct broker *b, struct request_row *row, int64_t wait_ms)
{
    deadlines_remove(&b->sessions.deadlines, &row->deadline);
    deadlines_add(&b->sessions.deadlines, &row->deadline, b->now_ms + wait_ms);
}

void row_drop(struct broker *b, struct request_row *row)
{
    ASSERT(!row->conn);
    request_row_free(b, row);
}

/* Kafka's tools show the host as Java prints an address: "/10.0.0.1". */
struct group_call row_group_call(struct request_row *row, uint32_t part)
{
    struct slice peer = row->conn ? row->conn->peer : SLICE_NULL;
    while (peer.n > 0 && peer.p[peer.n - 1] != ':')
        peer.n--;
    if (peer.n > 0)
        peer.n--;
    struct slice client = row->header.client_id;
    return (struct group_call){
        .request = row->id,
        .part = part,
        .version = row->header.api_version,
        .holder = row->conn ? row->conn->holder : NULL,
        .client_id = client.p ? client : SLICE_LIT(""),
        .client_host = slice_str(arena_printf(&row->arena, "/%.*s", SLICE_FMT(peer))),
    };
}

/* ---- Calls of handlers ---- */

void row_call(struct broker *b, struct request_row *row, row_callback *callback)
{
    b->sessions.running_handlers++;
    callback(b, row);
    b->sessions.running_handlers--;
}

void row_group_reply(struct broker *b, const struct group_reply *reply)
{
    struct request_row *row = row_by_id(b, reply->request);
    if (!row) /* its connection is gone */
        return;
    b->sessions.running_handlers++;
    row->handler->group_reply(b, row, reply);
    b->sessions.running_handlers--;
}

void row_resume(struct broker *b, uint64_t id)
{
    struct request_row *row = row_by_id(b, id);
    if (row && row->state == ROW_ACTIVE)
        row_call(b, row, row->handler->resume);
}

/* ---- Responses ---- */

void conn_mark_ready(struct broker *b, struct conn *c)
{
    if (!c->is_ready)
        TAILQ_INSERT_TAIL(&b->sessions.ready, c, ready_link);
    c->is_ready = true;
}

void row_begin_answer(struct broker *b, const struct request_row *row)
{
    bytes_clear(&b->out);
    wire_begin_response(&b->out, row->header.api_key, row->header.api_version,
                        row->header.correlation_id);
}

void row_answer_parts(struct broker *b, struct request_row *row, struct send_part *part, size_t n,
                      uint64_t size_bytes)
{
    ASSERT(row->state == ROW_ACTIVE && n > 0);
    deadlines_remove(&b->sessions.deadlines, &row->deadline);
    row->send = part;
    row->send_n = n;
    row->send_bytes = size_bytes;
    row->state = ROW_DONE;
    if (row->conn)
        conn_mark_ready(b, row->conn);
    else
        request_row_free(b, row);
}

/* The response with the pause that its client is told of. */
static const void *row_tell_pause(struct request_row *row, const void *response, int32_t pause_ms)
{
    const struct wire_struct *s = wire_describe(row->header.api_key, true);
    size_t i = 0;
    while (i < s->fields_n && strcmp(s->field[i].name, "throttle_time_ms") != 0)
        i++;
    if (i == s->fields_n)
        return response;
    uint8_t *copy = arena_alloc(&row->arena, s->size_bytes);
    memcpy(copy, response, s->size_bytes);
    memcpy(copy + s->field[i].offset, &pause_ms, sizeof pause_ms);
    return copy;
}

/* With its length. */
static struct buf *row_encode(struct broker *b, struct request_row *row, const void *response)
{
    int32_t pause_ms = row->conn ? quotas_pause_ms(b, row->conn, row->header.api_key) : 0;
    if (pause_ms)
        response = row_tell_pause(row, response, pause_ms);
    row_begin_answer(b, row);
    int code =
        wire_encode_response(row->header.api_key, row->header.api_version, response, &b->out);
    ASSERT(code == 0); /* versions were checked at the door, texts are bounded */
    wire_end_frame(&b->out, 0, 0);
    return buf_from(b->out.p, b->out.n);
}

void row_answer(struct broker *b, struct request_row *row, const void *response)
{
    if (!row->conn) { /* nobody waits for it any more */
        row->state = ROW_DONE;
        request_row_free(b, row);
        return;
    }
    struct send_part *part = arena_zalloc(&row->arena, 1, sizeof *part);
    part->buf = row_encode(b, row, response);
    part->bytes = buf_bytes(part->buf);
    row_answer_parts(b, row, part, 1, part->bytes.n);
}
