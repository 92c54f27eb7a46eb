/* Searches the streams and merges what matches. */
#include "diagnostics/internal.h"

#include "base/codec.h"
#include "base/json.h"
#include "policy/trace/trace_id.h"

struct search {
    const struct logstore_query *q;
    char since[TIME_TEXT_SIZE], until[TIME_TEXT_SIZE];
    struct bytes id[TRACE_ID_SPELLINGS]; /* as members of a line */
    size_t ids_n;                        /* 0: not asked for */
};

struct reader {
    struct slice rest;
    struct line line; /* the next match; seq 0: none */
};

static void add_member(struct bytes *out, struct slice id)
{
    struct json_writer w;
    bytes_add_str(out, ",\"correlation_id\":");
    json_writer_init(&w, out);
    json_put_string(&w, id);
}

static bool has_id(const struct search *f, struct slice text)
{
    for (size_t i = 0; i < f->ids_n; i++)
        if (memmem(text.p, text.n, f->id[i].p, f->id[i].n) != NULL)
            return true;
    return false;
}

static bool matches(const struct search *f, const struct line *l)
{
    return l->level >= f->q->least && slice_cmp(l->time, slice_str(f->since)) >= 0 &&
           (f->q->until_ms == 0 || slice_cmp(l->time, slice_str(f->until)) <= 0) &&
           (f->ids_n == 0 || has_id(f, l->text));
}

static struct slice take_last(struct slice *rest)
{
    const uint8_t *before = memrchr(rest->p, '\n', rest->n - 1);
    size_t at = before != NULL ? (size_t)(before - rest->p) + 1 : 0;
    struct slice line = slice_of(rest->p + at, rest->n - at - 1);
    rest->n = at;
    return line;
}

static void advance(const struct search *f, struct reader *r)
{
    while (r->rest.n > 0)
        if (line_parse(f->q->ascending ? line_take(&r->rest) : take_last(&r->rest), &r->line) &&
            matches(f, &r->line))
            return;
    r->line.seq = 0;
}

static struct slice range_of(const struct logstore_query *q, const struct stream *t)
{
    if (t->lines.n == 0 || (q->node != 0 && q->node != t->node))
        return SLICE_NULL;
    if (!q->ascending && q->after_n > 0)
        return slice_of(t->lines.p, stream_after(t, q->after->seq - (t->node >= q->after->node)));
    size_t at = 0;
    for (size_t i = 0; i < q->after_n; i++)
        if (q->after[i].node == t->node)
            at = stream_after(t, q->after[i].seq);
    return slice_of(t->lines.p + at, t->lines.n - at);
}

static struct reader *next_reader(struct reader *r, size_t n, bool ascending)
{
    struct reader *best = NULL;
    for (size_t i = 0; i < n; i++) {
        const struct line *l = &r[i].line;
        if (l->seq == 0)
            continue;
        if (best == NULL || ascending == (l->seq != best->line.seq ? l->seq < best->line.seq
                                                                   : l->node < best->line.node))
            best = &r[i];
    }
    return best;
}

void logstore_find(struct logstore *s, const struct logstore_query *q, struct bytes *out)
{
    struct search f = {.q = q};
    struct reader reader[LOGSTORE_NODES], *next;
    struct json_writer w;
    time_text(q->since_ms > 0 ? q->since_ms : 0, f.since);
    time_text(q->until_ms > 0 ? q->until_ms : 0, f.until);
    struct trace_id_spellings spellings;
    trace_id_spell(q->correlation_id, &spellings);
    for (; f.ids_n < spellings.n; f.ids_n++)
        add_member(&f.id[f.ids_n], spellings.id[f.ids_n]);
    pthread_mutex_lock(&s->lock);
    streams_take_queue(s);
    size_t n = s->streams_n, end = out->n + LOGSTORE_PAGE_BYTES;
    for (size_t i = 0; i < n; i++) {
        reader[i] = (struct reader){.rest = range_of(q, &s->stream[i])};
        advance(&f, &reader[i]);
    }
    json_writer_init(&w, out);
    json_begin_object(&w);
    json_name(&w, "items");
    json_begin_array(&w);
    for (int32_t taken = 0;
         (next = next_reader(reader, n, q->ascending)) != NULL && taken < q->limit && out->n < end;
         taken++) {
        json_put_raw(&w, next->line.text);
        advance(&f, next);
    }
    json_end_array(&w);
    json_member_bool(&w, "more", next != NULL);
    json_name(&w, "newest");
    json_begin_array(&w);
    for (size_t i = 0; i < n; i++) {
        json_begin_array(&w);
        json_put_int(&w, s->stream[i].node);
        json_put_int(&w, s->stream[i].newest);
        json_end_array(&w);
    }
    json_end_array(&w);
    json_end_object(&w);
    pthread_mutex_unlock(&s->lock);
    for (size_t i = 0; i < f.ids_n; i++)
        bytes_free(&f.id[i]);
}
