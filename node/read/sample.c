#include "read/sample.h"

#include "base/map.h"
#include "read/last.h"
#include "schema/frame.h"
#include "sign/sign.h"

enum { WHO_MAX = 20, WAIT_MS = 2000 };

struct who {
    char name[80];
    uint64_t n;
};

struct sample {
    const struct document *now;
    const struct schema *schema;
    struct schema_scratch *scratch;
    uint64_t judged, refused;
    struct who who[WHO_MAX]; /* the last one: all that have no room */
    size_t who_n;
    char first[400];
};

static struct slice header_of(const struct reader_record *r, const char *name)
{
    struct wire_header_iter it;
    struct wire_record_header h;
    wire_header_iter_init(&it, &r->wire);
    while (wire_header_next(&it, &h))
        if (slice_eq_str(h.key, name))
            return h.value;
    return SLICE_NULL;
}

/* A signature's key is called PRODUCER/KEY. It is not checked here: the record was, when it came.
 */
static void producer_of(const struct reader_record *r, char out[80])
{
    struct sign_envelope e;
    struct slice signature = header_of(r, SIGN_HEADER_NAME);
    const uint8_t *slash = NULL;
    if (signature.p && sign_decode(signature, &e, NULL) == SIGN_OK)
        slash = memchr(e.kid.p, '/', e.kid.n);
    if (slash)
        (void)snprintf(out, 80, "%.*s", (int)(slash - e.kid.p), (const char *)e.kid.p);
    else
        (void)snprintf(out, 80, "senders that do not sign");
}

static void count(struct sample *s, const struct reader_record *r)
{
    char name[80];
    size_t i = 0;
    producer_of(r, name);
    while (i < s->who_n && strcmp(s->who[i].name, name) != 0)
        i++;
    if (i == WHO_MAX)
        (void)snprintf(s->who[--i].name, sizeof s->who[i].name, "others");
    else if (i == s->who_n)
        (void)snprintf(s->who[s->who_n++].name, sizeof s->who[i].name, "%s", name);
    s->who[i].n++;
}

static void judge(struct sample *s, const struct reader_record *r)
{
    struct schema_problem problem = {0};
    struct frame frame = {.payload = r->wire.value};
    char why[200];
    enum framing framing = s->now->topic.value.framing;
    bool bare = framing == FRAMING_NONE;
    if (!r->wire.value.p || (!bare && !frame_read(framing, false, header_of(r, FRAME_VALUE_HEADER),
                                                  r->wire.value, &frame, why, sizeof why)))
        return;
    s->judged++;
    if (schema_validate_indexed(s->schema, SLICE_NULL, bare ? NULL : frame_index(&frame),
                                &frame.payload, s->scratch, &problem) == SCHEMA_VALID)
        return;
    if (s->refused++ == 0)
        (void)snprintf(s->first, sizeof s->first, "partition %d, offset %lld: %s%s%s", r->partition,
                       (long long)r->offset, problem.path, problem.path[0] ? " " : "",
                       problem.message);
    count(s, r);
}

static void tell(const struct sample *s, struct bytes *out)
{
    bytes_printf(out, "of the last %llu records the new schema would refuse %llu",
                 (unsigned long long)s->judged, (unsigned long long)s->refused);
    for (size_t i = 0; i < s->who_n; i++)
        bytes_printf(out, "%s%llu of %s", i ? ", " : ": ", (unsigned long long)s->who[i].n,
                     s->who[i].name);
    if (s->refused > 0)
        bytes_printf(out, "; the first is at %s", s->first);
}

int sample_topic(struct kafka *k, const struct document *now, const struct schema *schema,
                 uint64_t most, struct bytes *out, int64_t *refused)
{
    struct sample s = {.now = now, .schema = schema, .scratch = schema_scratch_new()};
    const struct reader_record *rec;
    struct reader r;
    struct err err = {0};
    int rc = reader_open(&r, k, now->name, &err);
    if (rc == 0)
        rc = last_find(&r, most, NULL, NULL, &err);
    bool more = rc == 0;
    while (more && (rc = reader_next(&r, WAIT_MS, &rec, &err)) == 1)
        judge(&s, rec);
    reader_close(&r);
    schema_scratch_free(s.scratch);
    if (rc != 0)
        return cli_fail(err.code == ERR_UNAVAILABLE ? CLI_UNREACHABLE : CLI_REFUSED,
                        "the records of %.*s: %s", SLICE_FMT(now->name), err.msg);
    *refused = (int64_t)s.refused;
    tell(&s, out);
    return 0;
}
