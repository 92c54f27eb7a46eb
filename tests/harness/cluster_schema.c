/* Applications that register schemas side by side, as the API does it: a schema is compared with
 * the versions that its subject has, which takes a while, and the request says beside which state
 * of the subject. So each version was compared with all before it, whoever else registered
 * meanwhile. */
#include "harness/cluster_impl.h"

#include "base/json.h"
#include "catalogue/schemas/subjects.h"

enum { SUBJECTS = 2, COMPARING_US = 200000, PAUSE_US = 1000000 };

static struct slice subject_of(struct cluster *c, const struct registrar *r)
{
    return slice_str(arena_printf(&c->arena, "s%d", r->subject));
}

/* What it compares its schema with: all that the subject has now. */
static void look(struct cluster *c, struct registrar *r)
{
    const struct view *v = catalogue_view(c->truth);
    r->subject = (int)cluster_random(c, SUBJECTS);
    r->text = ++c->schemas;
    const struct view_subject *s = view_subject_by_name(v, SLICE_LIT(""), subject_of(c, r));
    r->seen = s && s->versions_n ? s->version[s->versions_n - 1].version : 0;
    r->judged = s ? s->rev : 0;
    r->state = REGISTRAR_COMPARES;
    r->next_us = c->now_us + cluster_between(c, 0, COMPARING_US);
    view_unref(v);
}

static void send(struct cluster *c, struct registrar *r)
{
    struct request *q = request_new(REQUEST_SUBJECT);
    struct request_subject *s = arena_zalloc(&q->arena, 1, sizeof *s);
    s->change = SUBJECT_REGISTER;
    s->subject = arena_copy(&q->arena, subject_of(c, r));
    s->format = SCHEMA_JSON;
    s->text = slice_str(arena_printf(&q->arena, "{\"minProperties\":%d}", r->text));
    s->judged = r->judged;
    q->subject = s;
    r->state = REGISTRAR_WAITS;
    control_register(c, &c->node[c->leader], q, (int)(r - c->registrar));
}

void schemas_step(struct cluster *c)
{
    const struct sim_node *leader = c->leader < 0 ? NULL : &c->node[c->leader];
    bool can = leader && leader->core && member_clockwork(leader->core);
    if (!c->topics_made || !(c->options.modes & MODE_BIT(schemas)))
        return;
    for (int i = 0; i < REGISTRARS; i++) {
        struct registrar *r = &c->registrar[i];
        if (c->now_us < r->next_us || r->state == REGISTRAR_WAITS)
            continue;
        if (r->state == REGISTRAR_RESTS && !c->ending)
            look(c, r);
        else if (r->state == REGISTRAR_COMPARES && can)
            send(c, r);
    }
}

static int32_t number_of(const struct json_doc *doc, const char *name)
{
    int64_t n = 0;
    json_int64(doc, json_get(doc, 0, name), &n);
    return (int32_t)n;
}

void schemas_hear(struct cluster *c, int at, const struct result *result)
{
    struct registrar *r = &c->registrar[at];
    struct json_doc doc = {0};
    r->state = REGISTRAR_RESTS;
    r->next_us = c->now_us + cluster_between(c, 0, PAUSE_US);
    cluster_trace(c, "schema %d for s%d: %s", r->text, r->subject,
                  result->code ? result->reason : "registered");
    if (result->code)
        return;
    int rc = json_parse(&doc, bytes_slice(&result->body), NULL, NULL);
    ASSERT(rc == 0);
    int32_t version = number_of(&doc, "subject_version"), id = number_of(&doc, "id");
    json_free(&doc);
    const struct view *v = catalogue_view(c->truth);
    const struct view_schema *s = view_schema_by_id(v, SLICE_LIT(""), id);
    const char *text = arena_printf(&c->arena, "{\"minProperties\":%d}", r->text);
    bool may_be_replaced = v->site.status.resynced_ms > 0; /* before the response arrived */
    if (version != r->seen + 1)
        cluster_violation(c, "version %d of s%d was compared with those up to %d only", version,
                          r->subject, r->seen);
    else if (s ? !slice_eq_str(view_schema_text(s, &c->arena), text) : !may_be_replaced)
        cluster_violation(c, "the schema %d is another one than was registered as it", id);
    c->result->schemas++;
    view_unref(v);
}
