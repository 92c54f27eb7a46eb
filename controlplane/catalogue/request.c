#include "catalogue/schemas/subject.h"

#include "base/codec.h"
#include "base/mem.h"
#include "catalogue/schemas/incompatibilities.h"
#include "catalogue/schemas/parsed_schemas.h"

static const struct {
    const char *payload;
    enum result_type result;
    enum request_wait wait;
} kinds[REQUEST_KINDS] = {
#define REQUEST(kind, payload, result, wait) {#payload, RESULT_##result, REQUEST_WAIT_##wait},
#include "catalogue/requests.def"
#undef REQUEST
};

enum request_wait request_wait_of(enum request_kind kind)
{
    return kinds[kind].wait;
}

enum result_type request_result_type(enum request_kind kind)
{
    return kind < REQUEST_KINDS ? kinds[kind].result : RESULT_NONE;
}

bool request_reports_backup(const struct request *r)
{
    return r->kind == REQUEST_RESTORE &&
           (r->restore.step == RESTORE_STEP_SAVED || r->restore.step == RESTORE_STEP_DAMAGED ||
            r->restore.step == RESTORE_STEP_INTACT || r->restore.step == RESTORE_STEP_LOCATION ||
            r->restore.step == RESTORE_STEP_SITE_LOCATIONS);
}

bool request_is_bookkeeping(const struct request *r)
{
    switch (r->kind) {
    case REQUEST_RESTORE:
        return request_reports_backup(r);
    case REQUEST_AUDIT_READ:
    case REQUEST_RECORDS_READ:
    case REQUEST_PERSONAL_READ:
    case REQUEST_GROUP_RESET:
    case REQUEST_GROUP_RENAMED:
    case REQUEST_GROUPS_DELETED:
    case REQUEST_UNUSED_DELETED:
    case REQUEST_TRANSACTION_ABORTED:
    case REQUEST_SESSION_END:
    case REQUEST_LINK_USE:
    case REQUEST_PRODUCER_IDS:
    case REQUEST_GROUPS_TOPIC:
    case REQUEST_RELATION_SAVE:
        return true;
    default:
        return false;
    }
}

/* REQUEST_GROUP_RESET also reports a change of a queue's records, as the one value "retry" or
 * "give_up", which is TOPIC/PARTITION/OFFSET. */
const char *request_audited_action(enum request_kind kind, const struct view_config *value,
                                   size_t n)
{
    if (kind == REQUEST_GROUP_RENAMED)
        return "group.rename";
    if (kind == REQUEST_UNUSED_DELETED)
        return "unused.delete";
    if (kind != REQUEST_GROUP_RESET)
        return "transaction.abort";
    if (n != 1 || !slice_find(value->value, '/'))
        return "group.reset";
    return slice_eq_str(value->name, "retry") ? "group.retry" : "group.give-up";
}

const struct request_apply *request_as_apply(const struct request *r)
{
    static const struct request_apply empty;
    return r->kind == REQUEST_APPLY ? &r->apply : &empty;
}

const struct request_topic *request_as_topic(const struct request *r)
{
    static const struct request_topic empty;
    return strcmp(kinds[r->kind].payload, "topic") == 0 ? &r->topic : &empty;
}

bool request_is_about_site(const struct request *r)
{
    return strcmp(kinds[r->kind].payload, "site") == 0;
}

bool request_is_about_erasure(const struct request *r)
{
    return strcmp(kinds[r->kind].payload, "erasure") == 0;
}

struct request *request_new(enum request_kind kind)
{
    struct request *r = MEM_NEW(struct request);
    r->kind = kind;
    arena_init(&r->arena, 0);
    return r;
}

void request_prepare(struct request *r)
{
    if (r->kind == REQUEST_SUBJECT)
        subject_prepare(r->subject);
    for (size_t i = 0; i < request_as_apply(r)->documents_n; i++) {
        struct request_document *d = &r->apply.documents[i];
        if (d->prepared || !d->document || d->document->kind != DOCUMENT_TOPIC)
            continue;
        d->prepared = prepared_new(d->document);
        prepared_compress(d->prepared);
    }
}

void request_parse_schemas(struct request *r, const struct view *v)
{
    for (size_t i = 0; i < request_as_apply(r)->documents_n; i++) {
        struct request_document *d = &r->apply.documents[i];
        if (!d->prepared)
            continue;
        const struct view_topic *old = view_topic_live(v, d->document->name);
        bool governed = old && old->contract;
        if (governed && memcmp(leaf_of(old)->content, d->prepared->content, DIGEST_BYTES) == 0)
            continue;
        if (!r->apply.parsed)
            r->apply.parsed = parsed_schemas_new(be64_get(r->random));
        parsed_schemas_add_change(r->apply.parsed, v, governed ? old : NULL, &d->document->topic,
                                  &d->schema);
    }
}

bool request_free_some(struct request *r, size_t documents)
{
    if (r->kind != REQUEST_APPLY)
        return false;
    for (; documents && r->apply.documents_n; documents--) {
        struct request_document *d = &r->apply.documents[--r->apply.documents_n];
        document_free(d->document);
        schema_unref(d->schema);
        prepared_free(d->prepared);
    }
    return r->apply.documents_n > 0;
}

void request_free(struct request *r)
{
    if (!r)
        return;
    request_free_some(r, SIZE_MAX);
    mem_free(request_as_apply(r)->documents);
    parsed_schemas_free(request_as_apply(r)->parsed);
    if (r->kind == REQUEST_SUBJECT && r->subject)
        prepared_free(r->subject->prepared);
    arena_free(&r->arena);
    mem_free(r);
}

void result_free(struct result *r)
{
    bytes_free(&r->body);
    if (r->type == RESULT_PARTITIONS)
        mem_free(r->partitions.item);
    document_errors_free(&r->violations);
    incompatibilities_free(r->incompatibilities);
    *r = (struct result){0};
}
