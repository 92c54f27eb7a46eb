/* ACLs of any bytes: what is taken becomes a Grant that says the same and nothing more, and rules
 * made of it allow what it names. Four bytes of codes; then name, principal and host, parted by
 * 0xff. */
#include "access/acl.h"
#include "access/rules.h"
#include "base/check.h"

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size);

struct told {
    const struct acl *wanted;
    size_t n;
};

static void visit(void *arg, const struct acl *acl)
{
    struct told *t = arg;
    const struct acl *w = t->wanted;
    t->n++;
    ASSERT(acl->resource == w->resource && acl->pattern == w->pattern &&
           acl->operation == w->operation && acl->permission == w->permission);
    ASSERT(slice_eq(acl->name, w->name) && slice_eq(acl->host, w->host));
    ASSERT(slice_eq_nocase(acl->principal, w->principal)); /* User:ANONYMOUS */
    ASSERT(acl_matches(w, acl));
}

static struct slice next(const uint8_t **p, const uint8_t *end)
{
    const uint8_t *stop = *p < end ? memchr(*p, 0xff, (size_t)(end - *p)) : NULL;
    struct slice s = slice_of(*p, (size_t)((stop ? stop : end) - *p));
    *p = stop ? stop + 1 : end;
    return s;
}

static void check_rules(const struct acl *a, const struct document *d)
{
    struct access_builder *b = access_begin(NULL);
    access_add(b, d);
    struct access_rules *rules = access_end(b);
    struct access_question q = {
        .principal = d->grant.principals.item[0],
        .need = {a->operation == ACL_OPERATION_ALL ? ACCESS_READ
                                                   : (enum access_operation)a->operation,
                 (enum access_resource)a->resource},
        .name = a->name,
        .host = a->host,
        .rules = rules,
    };
    if (a->resource == ACCESS_CLUSTER)
        q.name = SLICE_NULL;
    if (!slice_starts(q.principal, SLICE_LIT("team:")))
        ASSERT(access_allows(&q) == (a->permission == ACL_ALLOW));
    access_unref(rules);
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
    if (size < 4)
        return 0;
    const uint8_t *p = data + 4, *end = data + size;
    struct acl a = {.resource = (int8_t)data[0],
                    .pattern = (int8_t)data[1],
                    .operation = (int8_t)data[2],
                    .permission = (int8_t)data[3]};
    a.name = next(&p, end);
    a.principal = next(&p, end);
    a.host = next(&p, end);
    if (acl_wrong(&a))
        return 0;
    struct bytes json = {0};
    struct json_doc doc = {0};
    struct document_errors errors = {0};
    char name[ACL_GRANT_NAME_BYTES];
    acl_write_grant(&a, &json, name);
    int rc = json_parse(&doc, bytes_slice(&json), NULL, NULL);
    ASSERT(rc == 0);
    struct document *d = document_parse(&doc, 0, &errors);
    ASSERT(d && slice_eq_str(d->name, name));
    struct told told = {.wanted = &a};
    acl_unfold(d, visit, &told);
    ASSERT(told.n == 1);
    check_rules(&a, d);
    document_free(d);
    document_errors_free(&errors);
    json_free(&doc);
    bytes_free(&json);
    return 0;
}
