/* The lines in memory. */
#include "diagnostics/internal.h"

#include "base/json.h"
#include "threads/logger.h"

#include <inttypes.h>

#define SEQ_MAX (INT64_MAX / 10) /* leaves room to count on */

struct slice line_take(struct slice *rest)
{
    const uint8_t *end = slice_find(*rest, '\n');
    if (end == NULL)
        return SLICE_NULL;
    struct slice line = slice_of(rest->p, (size_t)(end - rest->p));
    *rest = slice_of(end + 1, rest->n - line.n - 1);
    return line;
}

bool line_parse(struct slice text, struct line *out)
{
    struct slice s = text;
    *out = (struct line){.text = text};
    if (!slice_take(&s, "{\"seq\":"))
        return false;
    out->seq = slice_take_int(&s, SEQ_MAX);
    int64_t node = slice_take(&s, ",\"node\":") ? slice_take_int(&s, INT32_MAX) : 0;
    const uint8_t *end = slice_take(&s, ",\"time\":\"") ? slice_find(s, '"') : NULL;
    if (end == NULL || out->seq < 0 || node < 1)
        return false;
    out->node = (int32_t)node;
    out->time = slice_of(s.p, (size_t)(end - s.p));
    s = slice_of(end, s.n - out->time.n);
    if (!slice_take(&s, "\",\"level\":\""))
        return false;
    while (out->level < LOG_ERROR && !slice_take(&s, logger_level_name(out->level)))
        out->level++;
    return true;
}

size_t stream_limit(const struct logstore *s, int32_t node)
{
    return node == s->node ? LOGSTORE_OWN_BYTES : LOGSTORE_COPY_BYTES;
}

struct stream *stream_of(struct logstore *s, int32_t node)
{
    struct stream *t = NULL; /* the other node that has been silent longest */
    for (size_t i = 0; i < s->streams_n; i++) {
        struct stream *at = &s->stream[i];
        if (at->node == node)
            return at;
        if (at->node != s->node && (t == NULL || at->newest < t->newest))
            t = at;
    }
    if (t == NULL || s->streams_n < LOGSTORE_NODES)
        t = &s->stream[s->streams_n++];
    bytes_free(&t->lines);
    bytes_free(&t->unsaved);
    *t = (struct stream){.node = node};
    return t;
}

static size_t line_start(const struct stream *t, size_t at)
{
    while (at > 0 && t->lines.p[at - 1] != '\n')
        at--;
    return at;
}

size_t stream_after(const struct stream *t, int64_t seq)
{
    size_t low = 0, high = t->lines.n;
    while (low < high) {
        struct line line;
        size_t at = line_start(t, low + (high - low) / 2);
        struct slice rest = slice_of(t->lines.p + at, t->lines.n - at);
        (void)line_parse(line_take(&rest), &line);
        if (line.seq > seq)
            high = at;
        else
            low = t->lines.n - rest.n;
    }
    return low;
}

static void stream_add(struct logstore *s, const struct line *line, bool save)
{
    struct stream *t = stream_of(s, line->node);
    size_t limit = stream_limit(s, t->node), n = line->text.n + 1;
    if (line->seq <= t->newest)
        return;
    if (n > LOGSTORE_BATCH_BYTES / 2) {
        s->dropped++;
        return;
    }
    if (t->lines.n + n > limit) {
        size_t cut = line_start(t, limit / 4 + n);
        memmove(t->lines.p, t->lines.p + cut, t->lines.n - cut);
        t->lines.n -= cut;
    }
    t->newest = line->seq;
    bytes_add(&t->lines, line->text.p, n);
    if (save && t->unsaved.n + n > limit / 2)
        s->dropped++;
    else if (save)
        bytes_add(&t->unsaved, line->text.p, n);
}

void streams_add(struct logstore *s, struct slice lines, bool save)
{
    struct json_doc doc = {0};
    struct json_limits limits = {.allow_duplicates = true};
    struct line line;
    for (struct slice text; (text = line_take(&lines)).p != NULL;)
        if (line_parse(text, &line) && json_parse(&doc, text, &limits, NULL) == 0)
            stream_add(s, &line, save);
    json_free(&doc);
}

void streams_take_queue(struct logstore *s)
{
    if (s->node == 0)
        return;
    pthread_mutex_lock(&s->worker.lock);
    struct bytes own = s->own, copies = s->copies, whole = {0};
    s->own = s->copies = (struct bytes){0};
    pthread_mutex_unlock(&s->worker.lock);
    int64_t last = stream_of(s, s->node)->newest;
    for (struct slice rest = bytes_slice(&own), text; (text = line_take(&rest)).p != NULL;) {
        int64_t seq = slice_take_int(&text, SEQ_MAX);
        last = seq > last ? seq : last + 1; /* the clock may be behind that of the last run */
        bytes_printf(&whole, "{\"seq\":%" PRId64 ",\"node\":%d,", last, s->node);
        bytes_add(&whole, text.p + 1, text.n);
    }
    streams_add(s, bytes_slice(&whole), true);
    streams_add(s, bytes_slice(&copies), true);
    bytes_free(&own);
    bytes_free(&copies);
    bytes_free(&whole);
}
