/* A trial restore into an in-memory catalogue. It uses the same requests, decided and applied by
 * the same code, as a restore into a cluster. */
#include "decide/restore/archive_trial.h"

#include "base/codec.h"
#include "catalogue/restore/archive_units.h"
#include "decide/decide.h"

struct trial {
    struct catalogue *c;
    uint64_t requests, index;
    int64_t now_ms;
};

static struct request *trial_request(struct trial *t, enum request_kind kind)
{
    struct request *r = request_new(kind);
    r->id = ++t->requests;
    r->principal = SLICE_LIT("admin");
    r->now_ms = t->now_ms;
    for (size_t i = 0; i < sizeof r->random; i += 8)
        be64_put(r->random + i, hash_bytes(slice_of(&i, sizeof i), r->id));
    return r;
}

/* Takes ownership of r. Unless response is NULL, *response is replaced with the result's body. */
static int trial_do(struct trial *t, struct request *r, struct bytes *response, struct err *err)
{
    struct bytes entry = {0};
    struct result result;
    struct decision *d = decision_begin(t->c, r, CATALOGUE_PART_BYTES, &result);
    while (decision_more(d, SIZE_MAX))
        ;
    while (decision_entry(d, &entry))
        catalogue_apply(t->c, ++t->index, bytes_slice(&entry), NULL, NULL, NULL);
    decision_end(d);
    if (entry.n) {
        result_free(&result);
        catalogue_apply(t->c, ++t->index, bytes_slice(&entry), NULL, &result, NULL);
    }
    int rc = result.code == ERR_OK ? 0 : err_set(err, ERR_CORRUPT, "%s", result.message);
    if (response) {
        bytes_clear(response);
        bytes_add_slice(response, bytes_slice(&result.body));
    }
    result_free(&result);
    request_free(r);
    bytes_free(&entry);
    return rc;
}

/* It has nodes enough for any topic. A contract can ask for more replicas than its topic has. */
static int trial_begin(struct trial *t, enum governance governance, struct err *err)
{
    catalogue_allow_level(t->c, NULL, 0);
    struct request *r = trial_request(t, REQUEST_BOOTSTRAP);
    r->bootstrap.governance_off = governance != GOVERNANCE_ON;
    r->bootstrap.governance_optional = governance == GOVERNANCE_OPTIONAL;
    r->bootstrap.await_restore = true;
    int rc = trial_do(t, r, NULL, err);
    for (int32_t id = 1; id <= CATALOGUE_REPLICAS_MAX && rc == 0; id++) {
        r = trial_request(t, REQUEST_NODE_REGISTER);
        r->registration.node = (struct view_node){.id = id,
                                                  .kafka_host = SLICE_LIT("localhost"),
                                                  .kafka_port = id,
                                                  .raft_id = (uint64_t)id,
                                                  .role = SLICE_LIT("voter"),
                                                  .state = SLICE_LIT("active")};
        r->registration.clean = true;
        rc = trial_do(t, r, NULL, err);
    }
    return rc;
}

static struct request *request_of(struct trial *t, enum archive_piece kind, struct slice body)
{
    struct request *r = trial_request(t, kind == ARCHIVE_STATE ? REQUEST_RESTORE : REQUEST_SUBJECT);
    if (kind == ARCHIVE_STATE) {
        r->restore.step = RESTORE_STEP_UNITS;
        r->restore.units = body;
        return r;
    }
    r->subject = arena_zalloc(&r->arena, 1, sizeof *r->subject);
    r->subject->change = SUBJECT_RESTORE;
    r->subject->text = body;
    return r;
}

int archive_try(struct archive *a, const struct archive_selection *s, enum governance governance,
                void (*tell)(void *arg, struct slice response), void *arg, const struct view **out,
                struct err *err)
{
    struct trial t = {.now_ms = a->time_ms};
    struct bytes body = {0}, response = {0};
    enum archive_piece kind;
    int rc = catalogue_open(&t.c, err);
    if (rc != 0)
        return rc;
    archive_select(a, s);
    rc = trial_begin(&t, governance, err);
    while (rc == 0 && (kind = archive_next(a, &body)) != ARCHIVE_END) {
        rc = trial_do(&t, request_of(&t, kind, bytes_slice(&body)), &response, err);
        if (rc == 0)
            tell(arg, bytes_slice(&response));
    }
    *out = rc == 0 ? catalogue_view(t.c) : NULL;
    catalogue_close(t.c);
    bytes_free(&body);
    bytes_free(&response);
    return rc;
}
