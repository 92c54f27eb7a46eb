/* Requests that overlap. Each is sent once. If it fails in any way, the blocking path repeats it,
 * with that path's retries and messages. */
#include "commands/backup/location/adapter.h"

#include "base/check.h"
#include "base/mem.h"

#include <openssl/sha.h>

struct usage {
    size_t n;
    uint64_t bytes;
};

static bool changes_store(const struct location_request *r)
{
    return r->role == ROLE_WRITE || r->role == ROLE_READ_BACK || r->role == ROLE_REMOVAL;
}

static bool reads_ahead(const struct location_request *r)
{
    return r->role == ROLE_READ_AHEAD || r->role == ROLE_ABANDONED;
}

static bool removes(const struct location_request *r)
{
    return r->role == ROLE_REMOVAL;
}

static struct usage usage_of(const struct adapter *a,
                             bool (*counts)(const struct location_request *r))
{
    struct usage u = {0};
    for (const struct location_request *r = a->request; r < a->request + LOCATION_REQUESTS_MAX; r++)
        if (counts(r)) {
            u.n++;
            u.bytes += r->size_bytes;
        }
    return u;
}

/* ---- writing ---- */

/* Takes the reference to the data. */
static void start_writing(struct adapter *a, enum location_role role, struct tier_op *op,
                          struct buf *data)
{
    struct location_request *r = location_start(a, role, op);
    r->data = data;
    r->size_bytes = data->n;
}

/* The names of these files contain a digest, so the start of the file identifies it. */
static void start_read_back(struct adapter *a, struct location_request *write)
{
    struct buf *data = buf_ref(write->data);
    struct tier_op *op = tier_op_new(TIER_OP_GET, write->name);
    op->size_bytes =
        data->n < LOCATION_READ_BACK_BYTES ? (uint32_t)data->n : LOCATION_READ_BACK_BYTES;
    SHA256(data->data, op->size_bytes, op->digest);
    location_release(write);
    start_writing(a, ROLE_READ_BACK, op, data);
}

static void conclude(struct adapter *a, struct location_request *r)
{
    struct err err;
    int rc = 0;
    if (r->op->status != TIER_OK && removes(r)) {
        rc = a->removal_failure.code == ERR_OK ? location_delete(a, r->name, &err) : 0;
    } else if (r->op->status != TIER_OK) {
        rc = location_write(a, r->name, r->data, &err);
    } else if (r->role == ROLE_WRITE && a->is_bucket && !r->op->was_read_back) {
        start_read_back(a, r);
        return;
    }
    if (rc != 0)
        (void)err_set(removes(r) ? &a->removal_failure : &a->failure, rc, "%s", err.msg);
    location_release(r);
}

/* Takes one step. A write or a removal must be in flight. */
static void advance(struct adapter *a)
{
    for (struct location_request *r = a->request; r < a->request + LOCATION_REQUESTS_MAX; r++)
        if (changes_store(r) && r->has_returned) {
            conclude(a, r);
            return;
        }
    location_await_any(a);
}

static int earlier_failure(const struct adapter *a, struct err *err)
{
    return a->failure.code != ERR_OK ? err_set(err, a->failure.code, "%s", a->failure.msg) : 0;
}

int location_flush(struct location *p, struct err *err)
{
    struct adapter *a = (struct adapter *)p;
    while (a->failure.code == ERR_OK && usage_of(a, changes_store).n > 0)
        advance(a);
    struct err removal = a->removal_failure;
    a->removal_failure.code = ERR_OK;
    if (a->failure.code == ERR_OK && removal.code != ERR_OK)
        return err_set(err, removal.code, "%s", removal.msg);
    return earlier_failure(a, err);
}

int location_await_name(struct adapter *a, const char *name, struct err *err)
{
    for (const struct location_request *r = a->request; r < a->request + LOCATION_REQUESTS_MAX; r++)
        if (changes_store(r) && strcmp(r->name, name) == 0)
            return location_flush(&a->location, err);
    return 0;
}

/* Writes and removals do not overlap each other, because a removal also removes directories. */
static int make_room(struct adapter *a, const char *name, bool is_removal, size_t size_bytes,
                     struct err *err)
{
    ASSERT(location_guard_of(a, name) == NULL);
    int rc = location_probe(a, err);
    if (rc == 0)
        rc = (usage_of(a, removes).n > 0) != is_removal ? location_flush(&a->location, err)
                                                        : location_await_name(a, name, err);
    for (struct usage u = usage_of(a, changes_store);
         rc == 0 && a->failure.code == ERR_OK && u.n > 0 &&
         (u.n == LOCATION_WRITES_MAX || u.bytes + size_bytes > LOCATION_WRITE_BYTES);
         u = usage_of(a, changes_store))
        advance(a);
    if (rc == 0 && a->removal_failure.code != ERR_OK)
        return location_flush(&a->location, err);
    return rc != 0 ? rc : earlier_failure(a, err);
}

int location_put_later(struct location *p, const char *name, struct slice data, struct err *err)
{
    struct adapter *a = (struct adapter *)p;
    int rc = make_room(a, name, false, data.n, err);
    if (rc == 0) {
        struct buf *copy = buf_from(data.p, data.n);
        location_note_written(a, name, copy);
        start_writing(a, ROLE_WRITE, location_new_write(name, copy), copy);
    }
    return rc;
}

int location_remove_later(struct location *p, const char *name, struct err *err)
{
    struct adapter *a = (struct adapter *)p;
    if (strlen(name) >= TIER_OP_NAME_MAX) /* in a manifest's garbage; no such file was written */
        return 0;
    int rc = make_room(a, name, true, 0, err);
    location_forget_written(a, name);
    if (rc == 0)
        (void)location_start(a, ROLE_REMOVAL, tier_op_new(TIER_OP_DELETE, name));
    return rc;
}

/* ---- reading ahead ---- */

void location_expect(struct location *p, const char *name, uint64_t size_bytes)
{
    struct adapter *a = (struct adapter *)p;
    size_t name_bytes = strlen(name) + 1;
    if (name[0] == '\0' || map_get(&a->expected_by_name, slice_str(name)) != NULL)
        return;
    const struct location_expected *last =
        a->expected_n > 0 ? a->expected[a->expected_n - 1] : NULL;
    struct location_expected *e = mem_zalloc(1, sizeof *e + name_bytes);
    e->index = a->expected_n;
    e->size_bytes = size_bytes < UINT32_MAX ? size_bytes : UINT32_MAX;
    e->before_bytes = last != NULL ? last->before_bytes + last->size_bytes : 0;
    memcpy(e->name, name, name_bytes);
    /* NOLINTNEXTLINE(bugprone-sizeof-expression): an array of pointers */
    MEM_ROOM(a->expected, a->expected_n, a->expected_cap, 64);
    a->expected[a->expected_n++] = e;
    (void)map_put(&a->expected_by_name, slice_str(e->name), e);
}

static void abandon_before(struct adapter *a, size_t index)
{
    for (struct location_request *r = a->request; r < a->request + LOCATION_REQUESTS_MAX; r++) {
        if (r->role != ROLE_READ_AHEAD || r->expected >= index)
            continue;
        r->role = ROLE_ABANDONED;
        if (r->has_returned)
            location_release(r);
    }
}

void location_expect_none(struct location *p)
{
    struct adapter *a = (struct adapter *)p;
    abandon_before(a, SIZE_MAX);
    map_free(&a->expected_by_name);
    map_init(&a->expected_by_name, 0);
    while (a->expected_n > 0)
        mem_free(a->expected[--a->expected_n]);
    a->next_wanted = a->next_unrequested = a->window = 0;
}

static void fill_window(struct adapter *a)
{
    struct usage u = usage_of(a, reads_ahead);
    while (!a->is_away && a->next_unrequested < a->expected_n &&
           a->next_unrequested < a->next_wanted + a->window) {
        const struct location_expected *e = a->expected[a->next_unrequested];
        u.bytes += e->size_bytes;
        if (++u.n > LOCATION_READS_MAX || u.bytes > LOCATION_READ_BYTES)
            return;
        struct location_request *r =
            location_start(a, ROLE_READ_AHEAD, location_new_read(e->name, e->size_bytes));
        r->size_bytes = e->size_bytes;
        r->expected = a->next_unrequested++;
    }
}

static struct location_request *request_for(struct adapter *a, size_t index)
{
    for (struct location_request *r = a->request; r < a->request + LOCATION_REQUESTS_MAX; r++)
        if (r->role == ROLE_READ_AHEAD && r->expected == index)
            return r;
    return NULL;
}

static bool is_near(const struct adapter *a, const struct location_expected *e)
{
    return e->index >= a->next_wanted && e->index - a->next_wanted <= LOCATION_READS_MAX &&
           e->before_bytes - a->expected[a->next_wanted]->before_bytes <= LOCATION_SKIP_BYTES;
}

/* The window doubles with each file that is read in order, and closes at a jump. A caller that
 * reads only a few of the files therefore causes few useless requests. */
struct buf *location_take_expected(struct adapter *a, const char *name)
{
    const struct location_expected *e = map_get(&a->expected_by_name, slice_str(name));
    if (e == NULL || (e->index < a->next_wanted && a->next_wanted - e->index <= LOCATION_READS_MAX))
        return NULL; /* reading a recent file again does not disturb the order */
    struct location_request *r = request_for(a, e->index);
    bool is_in_order = r != NULL || is_near(a, e);
    abandon_before(a, is_in_order ? e->index : SIZE_MAX);
    a->window = !is_in_order                          ? 0
                : 2 * a->window >= LOCATION_READS_MAX ? LOCATION_READS_MAX
                                                      : 2 * a->window + 1;
    a->next_wanted = e->index + 1;
    if (!is_in_order || a->next_unrequested < a->next_wanted)
        a->next_unrequested = a->next_wanted;
    fill_window(a);
    if (r == NULL)
        return NULL;
    while (!r->has_returned)
        location_await_any(a);
    struct buf *body = r->op->status == TIER_OK ? buf_ref(r->op->body) : NULL;
    location_release(r);
    fill_window(a);
    return body;
}
