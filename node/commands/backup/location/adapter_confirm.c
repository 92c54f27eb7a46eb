/* A bucket that fails over to a lagging replica loses its newest files, although each was read
 * back. If that undoes a manifest of this run, the next conditional write fails. The files that
 * were written since that manifest are therefore looked up once more before another one names them.
 */
#include "commands/backup/location/adapter.h"

#include "base/mem.h"

#include <openssl/sha.h>

void location_note_written(struct adapter *a, const char *name, const struct buf *data)
{
    size_t name_bytes = strlen(name) + 1;
    if (a->guards_n == 0 || location_guard_of(a, name) != NULL || data->n == 0)
        return;
    struct location_written *w = mem_zalloc(1, sizeof *w + name_bytes);
    w->first_byte = data->data[0];
    memcpy(w->name, name, name_bytes);
    mem_free(map_put(&a->written, slice_str(name), w));
}

void location_forget_written(struct adapter *a, const char *name)
{
    mem_free(map_remove(&a->written, slice_str(name)));
}

void location_forget_all_written(struct adapter *a)
{
    for (struct map_iter it = {0}; map_next(&a->written, &it);)
        mem_free(it.value);
    map_free(&a->written);
    map_init(&a->written, 0);
}

static struct tier_op *new_lookup(const struct location_written *w)
{
    struct tier_op *op = tier_op_new(TIER_OP_GET, w->name);
    op->size_bytes = 1;
    SHA256(&w->first_byte, 1, op->digest);
    return op;
}

/* Unlike a lookup, this tells the store's response from that of a proxy. */
static int try_find(struct adapter *a, void *written, struct err *err)
{
    const struct location_written *w = written;
    struct location_version now;
    int rc = location_try_version(a, w->name, &now, err);
    if (rc != 0 || now.sha256[0] != '\0')
        return rc;
    return err_set(err, ERR_IO,
                   "%s/%s: the store has lost this file since this run wrote it, as after a "
                   "failover to an outdated replica; this run stops, and the last finished backup "
                   "stays as the store has it",
                   a->where, w->name);
}

int location_confirm_written(struct adapter *a, struct err *err)
{
    struct location_request *lookup[LOCATION_REQUESTS_MAX];
    struct location_written *file[LOCATION_REQUESTS_MAX];
    struct map_iter it = {0};
    size_t room = 0;
    int rc = 0;
    for (size_t i = 0; i < LOCATION_REQUESTS_MAX; i++)
        room += a->request[i].role == ROLE_FREE;
    for (size_t n = room; n == room && rc == 0;) {
        for (n = 0; n < room && map_next(&a->written, &it); n++) {
            file[n] = it.value;
            lookup[n] = location_start(a, ROLE_AWAITED, new_lookup(file[n]));
        }
        for (size_t i = 0; i < n; i++) {
            while (!lookup[i]->has_returned)
                location_await_any(a);
            bool is_there = lookup[i]->op->status == TIER_OK;
            location_release(lookup[i]);
            if (rc == 0 && !is_there)
                rc = location_retry(a, try_find, file[i], err);
        }
    }
    if (rc == 0)
        location_forget_all_written(a);
    return rc;
}
