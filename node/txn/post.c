#include "txn/post.h"

#include "base/mem.h"

void txn_out_post(struct txn_out *out, const struct wire_txn_post *post)
{
    MEM_ROOM(out->post, out->posts_n, out->posts_cap, 16);
    struct wire_txn_post *copy = &out->post[out->posts_n++];
    *copy = *post;
    copy->transactional_id =
        post->transactional_id.n ? arena_copy(&out->arena, post->transactional_id) : SLICE_LIT("");
}

void txn_out_wake(struct txn_out *out, uint64_t request)
{
    MEM_ROOM(out->woken, out->woken_n, out->woken_cap, 16);
    out->woken[out->woken_n++] = request;
}

void txn_out_clear(struct txn_out *out)
{
    out->posts_n = out->woken_n = 0;
    arena_reset(&out->arena);
}

void txn_out_free(struct txn_out *out)
{
    mem_free(out->post);
    mem_free(out->woken);
    arena_free(&out->arena);
    *out = (struct txn_out){0};
}
