/* Converts the node's Prometheus text to Metric messages with the same names and labels. */
#include "otlp/encode.h"

#include "base/mem.h"

#include <stdlib.h>

enum { ITEM = 2, NAME = 1, DESCRIPTION = 2, GAUGE = 5, SUM = 7, HISTOGRAM = 9 }; /* Metric */
enum { POINT = 1, TEMPORALITY = 2, MONOTONIC = 3, CUMULATIVE = 2 };              /* Sum */
enum { START = 2, TIME = 3, AS_DOUBLE = 4, ATTRIBUTE = 7 };                      /* data point */
enum { COUNT = 4, TOTAL = 5, BUCKET = 6, BOUND = 7, HISTOGRAM_ATTRIBUTE = 9, BUCKETS_MAX = 128 };

struct converter {
    struct bytes *out;
    int64_t start_ms, now_ms;
    uint64_t points;
    const char *name, *help;
    unsigned kind;     /* of the current family */
    struct bytes data; /* its points */
    double bound[BUCKETS_MAX], below[BUCKETS_MAX], sum;
    size_t buckets_n;
};

static void end_family(struct converter *c)
{
    if (c->data.n > 0) {
        if (c->kind != GAUGE)
            encode_varint(&c->data, TEMPORALITY, CUMULATIVE);
        if (c->kind == SUM)
            encode_varint(&c->data, MONOTONIC, 1);
        size_t metric = encode_begin(c->out, ITEM);
        encode_text(c->out, NAME, slice_str(c->name));
        encode_text(c->out, DESCRIPTION, slice_str(c->help));
        encode_bytes(c->out, c->kind, bytes_slice(&c->data));
        encode_end(c->out, metric);
    }
    bytes_clear(&c->data);
    c->buckets_n = 0;
}

/* Encodes `name="value",...}`, unescaping in place, except `le`. Returns what follows. */
static char *take_labels(char *p, struct bytes *out, unsigned field, const char **le)
{
    for (char *equals; *p != '}' && (equals = strstr(p, "=\"")) != NULL; p += *p == ',') {
        struct slice name = slice_of(p, (size_t)(equals - p));
        char *value = equals + 2, *to = value;
        for (p = value; *p != '"' && *p != '\0'; p++, to++) {
            bool escaped = *p == '\\' && p[1] != '\0';
            p += escaped;
            *to = *p;
            if (escaped && *p == 'n')
                *to = '\n';
        }
        p += *p == '"';
        *to = '\0';
        if (field == HISTOGRAM_ATTRIBUTE && slice_eq_str(name, "le"))
            *le = value;
        else
            encode_pair(out, field, name, slice_str(value));
    }
    return p + (*p == '}');
}

static void add_buckets(struct converter *c, double count)
{
    double before = 0;
    encode_fixed64(&c->data, COUNT, (uint64_t)count);
    encode_double(&c->data, TOTAL, c->sum);
    for (size_t i = 0; i <= c->buckets_n; i++) {
        double below = i < c->buckets_n ? c->below[i] : count;
        encode_fixed64(&c->data, BUCKET, below > before ? (uint64_t)(below - before) : 0);
        before = below;
    }
    for (size_t i = 0; i < c->buckets_n; i++)
        encode_double(&c->data, BOUND, c->bound[i]);
    c->buckets_n = 0;
}

/* The lines of one histogram are its buckets, its sum and then its count. */
static void take_sample(struct converter *c, char *line)
{
    size_t name_n = strcspn(line, "{ "), start = c->data.n;
    struct slice ending = name_n > strlen(c->name)
                              ? slice_of(line + strlen(c->name), name_n - strlen(c->name))
                              : SLICE_NULL;
    const char *le = NULL;
    char *rest = line + name_n;
    size_t point = encode_begin(&c->data, POINT);
    if (*rest == '{')
        rest = take_labels(rest + 1, &c->data,
                           c->kind == HISTOGRAM ? HISTOGRAM_ATTRIBUTE : ATTRIBUTE, &le);
    double value = strtod(rest, NULL);
    if (c->kind != HISTOGRAM) {
        encode_double(&c->data, AS_DOUBLE, value);
    } else if (slice_eq_str(ending, "_count")) {
        add_buckets(c, value);
    } else {
        if (le == NULL) {
            c->sum = value;
        } else if (*le != '+' && c->buckets_n < BUCKETS_MAX) {
            c->bound[c->buckets_n] = strtod(le, NULL);
            c->below[c->buckets_n++] = value;
        }
        c->data.n = start;
        return;
    }
    encode_time(&c->data, START, c->start_ms);
    encode_time(&c->data, TIME, c->now_ms);
    encode_end(&c->data, point);
    c->points++;
}

static void take_comment(struct converter *c, char *line)
{
    bool is_help = strncmp(line, "# HELP ", 7) == 0;
    char *text = is_help || strncmp(line, "# TYPE ", 7) == 0 ? strchr(line + 7, ' ') : NULL;
    if (text == NULL)
        return;
    *text++ = '\0';
    if (strcmp(line + 7, c->name) != 0) {
        end_family(c);
        c->name = line + 7;
        c->help = "";
        c->kind = GAUGE;
    }
    if (is_help)
        c->help = text;
    else if (strcmp(text, "counter") == 0)
        c->kind = SUM;
    else if (strcmp(text, "histogram") == 0)
        c->kind = HISTOGRAM;
}

uint64_t encode_metrics(struct bytes *out, struct slice text, int64_t start_ms, int64_t now_ms)
{
    struct converter c = {.out = out, .start_ms = start_ms, .now_ms = now_ms, .name = ""};
    char *copy = mem_strndup((const char *)text.p, text.n), *rest = copy;
    for (char *line; (line = strsep(&rest, "\n")) != NULL;) {
        if (*line == '#')
            take_comment(&c, line);
        else if (*line != '\0' && *c.name != '\0')
            take_sample(&c, line);
    }
    end_family(&c);
    bytes_free(&c.data);
    mem_free(copy);
    return c.points;
}
