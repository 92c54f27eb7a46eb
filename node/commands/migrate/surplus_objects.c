#include "commands/migrate/internal.h"

#include "admit/admit.h"
#include "base/map.h"
#include "base/mem.h"

struct surplus_objects {
    /* Sets: the digests that records name, the IDs of uploads with a part in the surplus, and the
     * IDs of selected uploads. */
    struct map named, begun, selected;
    struct admit_scratch *scratch;
};

struct surplus_objects *surplus_objects_new(void)
{
    struct surplus_objects *o = MEM_NEW(struct surplus_objects);
    map_init(&o->named, 0);
    map_init(&o->begun, 0);
    map_init(&o->selected, 0);
    o->scratch = admit_scratch_new();
    return o;
}

void surplus_objects_free(struct surplus_objects *o)
{
    if (o == NULL)
        return;
    map_free(&o->named);
    map_free(&o->begun);
    map_free(&o->selected);
    admit_scratch_free(o->scratch);
    mem_free(o);
}

static void note_digest(void *arg, int32_t offset_delta, const uint8_t *sha256)
{
    struct surplus_objects *o = arg;
    (void)offset_delta;
    map_put(&o->named, slice_of(sha256, OBJECT_DIGEST_BYTES), o);
}

void surplus_objects_note_records(struct surplus_objects *o, const struct wire_batch *b)
{
    struct err ignored;
    size_t size_bytes = 0;
    (void)admit_objects(b, o->scratch, note_digest, o, &size_bytes, &ignored);
}

/* The key of an entry is the upload's ID, and that of a chunk begins with it. Returns whether any
 * visit has returned true. */
static bool visit_parts(struct surplus_objects *o, const struct wire_batch *b,
                        bool (*visit)(struct surplus_objects *o, struct slice upload,
                                      struct slice value))
{
    struct wire_record_iter it;
    struct wire_record r;
    struct bytes scratch = {0};
    struct err ignored;
    bool any = false;
    int rc = wire_record_iter_open(&it, b, ADMIT_RECORDS_MAX_BYTES, NULL, &scratch, &ignored);
    while (rc == 0 && wire_record_next(&it, &r, &ignored) == 1)
        if (r.key.n >= OBJECT_ID_BYTES)
            any |= visit(o, slice_of(r.key.p, OBJECT_ID_BYTES), r.value);
    bytes_free(&scratch);
    return any;
}

static bool note_part(struct surplus_objects *o, struct slice upload, struct slice value)
{
    if (value.p != NULL) /* a tombstone ends an upload */
        map_put(&o->begun, upload, o);
    return false;
}

void surplus_objects_note_parts(struct surplus_objects *o, const struct wire_batch *b)
{
    (void)visit_parts(o, b, note_part);
}

/* An ordinary topic with the name of a store has no valid entries. */
static bool select_entry(struct surplus_objects *o, struct slice upload, struct slice value)
{
    struct object_entry e;
    if (!object_entry_read(value, &e) || e.state != OBJECT_STORED ||
        (map_get(&o->begun, upload) == NULL &&
         map_get(&o->named, slice_of(e.sha256, sizeof e.sha256)) == NULL))
        return false;
    map_put(&o->selected, upload, o);
    return true;
}

bool surplus_objects_select(struct surplus_objects *o, const struct wire_batch *b)
{
    return visit_parts(o, b, select_entry);
}

static bool is_selected_part(struct surplus_objects *o, struct slice upload, struct slice value)
{
    (void)value;
    return map_get(&o->selected, upload) != NULL;
}

bool surplus_objects_need(struct surplus_objects *o, const struct wire_batch *b)
{
    return visit_parts(o, b, is_selected_part);
}
