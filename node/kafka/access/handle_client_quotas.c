/* DescribeClientQuotas, AlterClientQuotas (48, 49): the catalogue's Quotas in Kafka's terms. */
#include "access/client_quotas.h"
#include "kafka/admin.h"
#include "kafka/handlers.h"
#include "policy/access/quota.h"

/* Does it have a limit for which Kafka has a name? */
static bool quota_has_rates(const struct quota *q)
{
    for (size_t i = 0; i < CLIENT_QUOTAS_LIMITS; i++)
        if (client_quotas_get(q, i) >= 0)
            return true;
    return false;
}

/* ---- DescribeClientQuotas ---- */

/* Matches one filter component against the document's name for that entity type. */
static bool quota_matches(const struct wire_describe_client_quotas_request_component *f,
                          struct slice own)
{
    enum { EXACT, DEFAULT, ANY };
    if (f->match_type == ANY || !own.n)
        return own.n > 0;
    return slice_eq(own, f->match_type == DEFAULT ? SLICE_LIT("*")
                                                  : client_quotas_own(f->entity_type, f->match));
}

static bool quota_is_meant(const struct wire_describe_client_quotas_request *req,
                           const struct quota *q)
{
    for (int32_t i = 0; i < req->components_n; i++) {
        const struct slice *own = client_quotas_name(q, req->components[i].entity_type);
        if (!own || !quota_matches(&req->components[i], *own))
            return false;
    }
    size_t has = (size_t)(q->principal.n > 0) + (q->client_id.n > 0) + (q->address.n > 0);
    return !req->strict || (size_t)req->components_n == has;
}

static void quota_describe(struct arena *a, const struct quota *q,
                           struct wire_describe_client_quotas_response_entry *o)
{
    *o = wire_describe_client_quotas_response_entry_default;
    o->entity = arena_alloc(a, CLIENT_QUOTAS_ENTITIES * sizeof *o->entity);
    o->values = arena_alloc(a, CLIENT_QUOTAS_LIMITS * sizeof *o->values);
    o->entity_n = o->values_n = 0;
    for (size_t i = 0; i < CLIENT_QUOTAS_ENTITIES; i++) {
        struct slice own = *client_quotas_name(q, client_quotas_entity(i));
        if (!own.n)
            continue;
        o->entity[o->entity_n] = wire_describe_client_quotas_response_entity_default;
        o->entity[o->entity_n].entity_type = client_quotas_entity(i);
        o->entity[o->entity_n++].entity_name = client_quotas_told(client_quotas_entity(i), own);
    }
    for (size_t i = 0; i < CLIENT_QUOTAS_LIMITS; i++) {
        int64_t limit = client_quotas_get(q, i);
        if (limit < 0)
            continue;
        double value = (double)limit;
        o->values[o->values_n] = wire_describe_client_quotas_response_value_default;
        o->values[o->values_n].key = client_quotas_key(i);
        memcpy(&o->values[o->values_n++].value, &value, sizeof value);
    }
}

static void describe_client_quotas_begin(struct broker *b, struct request_row *row)
{
    const struct wire_describe_client_quotas_request *req = row->request;
    struct wire_describe_client_quotas_response resp = wire_describe_client_quotas_response_default;
    resp.error_message = SLICE_NULL;
    resp.entries_n = 0; /* null would be an error */
    resp.error_code = access_cluster_refused(b, row, ACCESS_DESCRIBE_CONFIGS);
    for (int32_t i = 0; i < req->components_n && !resp.error_code; i++)
        if (!client_quotas_name(&(struct quota){0}, req->components[i].entity_type)) {
            resp.error_code = WIRE_E_INVALID_REQUEST;
            resp.error_message = SLICE_LIT("quotas apply only to user, client-id and ip");
        }
    if (resp.error_code == WIRE_E_CLUSTER_AUTHORIZATION_FAILED)
        resp.error_message = SLICE_LIT(ACCESS_REFUSED);
    if (resp.error_code) {
        resp.entries_n = -1;
        row_answer(b, row, &resp);
        return;
    }
    size_t from = 0, n = view_documents_of(b->view, DOCUMENT_QUOTA, &from);
    resp.entries = arena_alloc(&row->arena, (n + 1) * sizeof *resp.entries);
    for (size_t i = from; i < from + n; i++) {
        const struct quota *q = &view_document_at(b->view, i)->document->quota;
        if (quota_has_rates(q) && quota_is_meant(req, q))
            quota_describe(&row->arena, q, &resp.entries[resp.entries_n++]);
    }
    row_answer(b, row, &resp);
}

const struct handler handler_describe_client_quotas = {
    .begin = describe_client_quotas_begin,
};

/* ---- AlterClientQuotas ---- */

/* Copies the entry's entity names into q. Returns NULL or an error message. */
static const char *quota_entity(const struct wire_alter_client_quotas_request_entry *in,
                                struct quota *q)
{
    for (int32_t i = 0; i < in->entity_n; i++) {
        const struct slice *own = client_quotas_name(q, in->entity[i].entity_type);
        if (!own)
            return "quotas apply only to user, client-id and ip";
        if (own->n)
            return "the same entity type appears twice";
        if (in->entity[i].entity_name.p && !in->entity[i].entity_name.n)
            return "an entity name cannot be empty";
        client_quotas_name_set(
            q, in->entity[i].entity_type,
            client_quotas_own(in->entity[i].entity_type, in->entity[i].entity_name));
    }
    return in->entity_n > 0 ? NULL : "the quota has no entity";
}

static bool quota_same_entity(const struct quota *x, const struct quota *y)
{
    return slice_eq(x->principal, y->principal) && slice_eq(x->client_id, y->client_id) &&
           slice_eq(x->address, y->address);
}

/* Returns the existing quota for exactly these entity names, or NULL. It prefers one that
 * DescribeClientQuotas shows. */
static const struct quota *quota_there(const struct broker *b, const struct quota *q)
{
    const struct quota *found = NULL;
    size_t from = 0, n = view_documents_of(b->view, DOCUMENT_QUOTA, &from);
    for (size_t i = from; i < from + n && !(found && quota_has_rates(found)); i++) {
        const struct quota *old = &view_document_at(b->view, i)->document->quota;
        if (quota_same_entity(old, q))
            found = old;
    }
    return found;
}

static const char *quota_change(const struct wire_alter_client_quotas_request_op *op,
                                struct quota *q)
{
    double value;
    memcpy(&value, &op->value, sizeof value);
    if (!op->remove && value >= 9e15)
        return "the limit is too large; remove it instead";
    if (!op->remove && !(value >= 1 && value == (double)(int64_t)value))
        return "a limit must be a whole number of at least 1";
    return client_quotas_set(q, op->key, op->remove ? -1 : (int64_t)value)
               ? NULL
               : "there is no limit of this name, or it is too large";
}

/* The quotas that a request changes, one for each entity. */
struct quotas_altered {
    struct quota *quota;
    size_t n;
};

/* Applies the entry to its quota in altered, and sets *out to that quota. Returns NULL or an error
 * message. */
static const char *quota_alter(const struct broker *b, struct arena *a,
                               const struct wire_alter_client_quotas_request_entry *in,
                               struct quotas_altered *altered, const struct quota **out)
{
    struct quota q = client_quotas_none();
    const char *wrong = quota_entity(in, &q);
    if (wrong)
        return wrong;
    size_t at = 0;
    while (at < altered->n && !quota_same_entity(&altered->quota[at], &q))
        at++;
    const struct quota *old = at < altered->n ? &altered->quota[at] : quota_there(b, &q);
    if (old)
        q = *old;
    else
        q.name = slice_str(client_quotas_document(&q, a));
    for (int32_t i = 0; i < in->ops_n && !wrong; i++)
        wrong = quota_change(&in->ops[i], &q);
    if (wrong)
        return wrong;
    altered->quota[at] = q;
    altered->n += at == altered->n;
    *out = &altered->quota[at];
    return NULL;
}

/* Fills in the catalogue request that stores the quota, or deletes it if it has no limit. */
static void quota_request(const struct broker *b, const struct request_row *row,
                          const struct quota *q, struct request *r)
{
    struct arena *a = &r->arena;
    struct document d = {.kind = DOCUMENT_QUOTA, .quota = *q};
    bool limits = quota_has_rates(q) || quota_limits_holdings(q);
    struct bytes text = {0};
    d.name = d.quota.name;
    document_write(&d, &text);
    struct view_config *item = arena_zalloc(a, 1, sizeof *item);
    item->name = arena_copy(a, d.name);
    item->value = limits ? arena_copy(a, bytes_slice(&text)) : SLICE_NULL;
    bytes_free(&text);
    r->grants.kind = DOCUMENT_QUOTA;
    r->grants.item = item;
    r->grants.n = limits || quota_there(b, q);
    r->principal = arena_copy(a, conn_principal(row->conn));
    r->dry_run = ((const struct wire_alter_client_quotas_request *)row->request)->validate_only;
}

static void alter_client_quotas_finish(struct broker *b, struct request_row *row)
{
    const struct wire_alter_client_quotas_request *req = row->request;
    const struct admin_work *work = row->work;
    struct wire_alter_client_quotas_response resp = wire_alter_client_quotas_response_default;
    resp.entries_n = req->entries_n;
    resp.entries = arena_alloc(&row->arena, (size_t)(req->entries_n + 1) * sizeof *resp.entries);
    for (int32_t i = 0; i < req->entries_n; i++) {
        const struct wire_alter_client_quotas_request_entry *in = &req->entries[i];
        struct wire_alter_client_quotas_response_entry *o = &resp.entries[i];
        *o = wire_alter_client_quotas_response_entry_default;
        o->error_code = work->item[i].error;
        o->error_message = text_or_null(work->item[i].message);
        o->entity_n = in->entity_n;
        o->entity = arena_alloc(&row->arena, (size_t)(in->entity_n + 1) * sizeof *o->entity);
        for (int32_t k = 0; k < in->entity_n; k++) {
            o->entity[k] = wire_alter_client_quotas_response_entity_default;
            o->entity[k].entity_type = in->entity[k].entity_type;
            o->entity[k].entity_name = in->entity[k].entity_name;
        }
    }
    row_answer(b, row, &resp);
}

static void alter_client_quotas_begin(struct broker *b, struct request_row *row)
{
    const struct wire_alter_client_quotas_request *req = row->request;
    const char *message = ACCESS_REFUSED;
    int16_t refused = access_cluster_refused(b, row, ACCESS_ALTER_CONFIGS);
    if (!refused)
        refused = admin_check_number(req->entries_n, &message);
    struct admin_work *work =
        admin_begin(row, (uint32_t)req->entries_n, alter_client_quotas_finish);
    work->not_audited = req->validate_only;
    size_t room = refused ? 1 : work->n + 1;
    struct quotas_altered altered = {.quota =
                                         arena_alloc(&row->arena, room * sizeof(struct quota))};
    const struct quota **quota = arena_zalloc(&row->arena, room, sizeof(struct quota *));
    for (uint32_t i = 0; i < work->n; i++) {
        const char *wrong =
            refused ? message : quota_alter(b, &row->arena, &req->entries[i], &altered, &quota[i]);
        if (wrong)
            admin_settle(row, i, refused ? refused : WIRE_E_INVALID_REQUEST, wrong);
    }
    /* Entries for one entity all request the final quota, so their order does not matter. */
    for (uint32_t i = 0; i < work->n && !refused; i++) {
        if (!quota[i])
            continue;
        struct request *r = request_new(REQUEST_GRANTS);
        quota_request(b, row, quota[i], r);
        if (r->grants.n) {
            admin_ask(b, row, i, r);
            continue;
        }
        request_free(r);
        admin_settle(row, i, 0, NULL);
    }
    admin_wait(b, row, 0);
}

const struct handler handler_alter_client_quotas = {
    .begin = alter_client_quotas_begin,
    .expire = admin_expire,
};
