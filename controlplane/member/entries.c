/* This node's copy of the catalogue. Committed entries are applied in order, large ones in
 * slices, and each change is published as a view. An entry that arrives both through Raft and
 * through the feed is applied once. */
#include "member/internal.h"

#include "base/check.h"
#include "base/codec.h"
#include "base/mem.h"
#include "catalogue/development.h"
#include "catalogue/standby/audit_copies.h"

enum { IMAGE_HEAD_BYTES = 16 };
/* An image consists of "WRITCAT1", the applied index and the catalogue's snapshot. */
#define IMAGE_MAGIC UINT64_C(0x5752495443415431)

struct waiting_entry {
    struct waiting_entry *next;
    uint64_t index;
    struct bytes bytes;
};

void entries_open(struct member *m)
{
    struct err err;
    int rc = catalogue_open(&m->catalogue, &err);
    ASSERT(rc == 0); /* opens an empty in-memory database */
    if (m->config.development)
        catalogue_set_development(m->catalogue, m->config.development);
    m->view = catalogue_view(m->catalogue);
    m->entry_end = &m->entry;
}

static struct waiting_entry *take_first(struct member *m)
{
    struct waiting_entry *w = m->entry;
    m->entry = w->next;
    if (!m->entry)
        m->entry_end = &m->entry;
    return w;
}

void entries_free(struct member *m)
{
    while (m->entry) {
        struct waiting_entry *w = take_first(m);
        bytes_free(&w->bytes);
        mem_free(w);
    }
    bytes_free(&m->at_hand);
    result_free(&m->applied);
    view_unref(m->view);
    catalogue_close(m->catalogue);
}

bool member_is_applying(const struct member *m)
{
    return m->entry || catalogue_is_applying(m->catalogue);
}

bool entries_take(struct member *m, uint64_t index, struct slice entry)
{
    if (index <= m->reached)
        return false;
    m->reached = index;
    struct waiting_entry *w = MEM_NEW(struct waiting_entry);
    w->index = index;
    bytes_add_slice(&w->bytes, entry);
    *m->entry_end = w;
    m->entry_end = &w->next;
    return true;
}

static void begin_next(struct member *m)
{
    struct waiting_entry *w = take_first(m);
    bytes_free(&m->at_hand);
    m->at_hand = w->bytes;
    catalogue_apply_begin(m->catalogue, w->index, bytes_slice(&m->at_hand),
                          m->busy ? m->queue.first->request : NULL);
    mem_free(w);
}

bool entries_piece(struct member *m)
{
    struct bytes line = {0};
    struct result out = {0};
    if (!catalogue_is_applying(m->catalogue)) {
        if (!m->entry)
            return false;
        begin_next(m);
    }
    if (catalogue_apply_more(m->catalogue, MEMBER_PIECE, &out, &line))
        return false;
    result_free(&m->applied);
    m->applied = out;
    if (line.n) {
        struct member_effect *e = do_put(m, MEMBER_DO_RECORD);
        e->index = catalogue_audit_head(m->catalogue).seq;
        e->body = line;
        catalogue_audit_page(m->catalogue, &e->text);
    } else {
        bytes_free(&line);
    }
    return true;
}

/* Publishes a new view if the catalogue or the controller has changed. */
void entries_publish(struct member *m)
{
    uint64_t version = catalogue_version(m->catalogue);
    int32_t controller = member_controller(m);
    if (!m->running || m->stopping || catalogue_is_applying(m->catalogue))
        return;
    m->digest_index = catalogue_applied_index(m->catalogue);
    catalogue_set_controller(m->catalogue, controller);
    const struct view *old = m->view;
    bool moved = version != old->version;
    m->view = catalogue_view(m->catalogue);
    if (m->view == old) {
        view_unref(old);
        return;
    }
    m->look_enforced = true; /* a save of a relation changes the view, but not its version */
    if (moved)
        catalogue_digest(m->catalogue, m->digest);
    if (version) {
        struct member_effect *e = do_put(m, MEMBER_DO_VIEW);
        e->view = view_ref(m->view);
        e->yes = moved;
    }
    m->view_moved |= moved;
    view_unref(old);
}

/* ---- Images ---- */

void member_image_of(struct catalogue *c, struct bytes *out)
{
    bytes_add_be64(out, IMAGE_MAGIC);
    bytes_add_be64(out, catalogue_applied_index(c));
    catalogue_snapshot(c, out);
}

void member_image(struct member *m, struct bytes *out)
{
    member_image_of(m->catalogue, out);
}

int member_image_read(struct slice image, uint64_t *index, struct slice *state, struct err *err)
{
    if (image.n < IMAGE_HEAD_BYTES || be64_get(image.p) != IMAGE_MAGIC)
        return err_set(err, ERR_CORRUPT, "not an image of the catalogue, or of another version");
    *index = be64_get(image.p + 8);
    *state = slice_of(image.p + IMAGE_HEAD_BYTES, image.n - IMAGE_HEAD_BYTES);
    return 0;
}

int entries_judge(const struct member *m, struct slice image, bool *newer, struct err *err)
{
    uint64_t index = 0;
    struct slice state;
    int rc = member_image_read(image, &index, &state, err);
    *newer = index > m->reached;
    return rc;
}

int entries_restore(struct member *m, struct slice image, struct err *err)
{
    ASSERT(!member_is_applying(m));
    int rc = catalogue_restore(
        m->catalogue, slice_of(image.p + IMAGE_HEAD_BYTES, image.n - IMAGE_HEAD_BYTES), err);
    if (rc)
        return rc;
    m->reached = catalogue_applied_index(m->catalogue);
    return 0;
}
