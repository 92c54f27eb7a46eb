/* The input of writ new topic. A contract from samples accepts them all and has no weakness, so
 * without Policies it leaves nothing to do. */
#include "base/check.h"
#include "base/codec.h"
#include "base/mem.h"
#include "csv/cell.h"
#include "draft/draft.h"
#include "draft/foreign.h"

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size);
int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
    struct slice text = slice_of(data, size);
    struct draft_source source = {0};
    struct bytes out = {0};
    if (utf8_valid(text)) {
        (void)draft_foreign_explain(SLICE_LIT("-"), text, "a", &out);
        (void)draft_foreign_explain(text, SLICE_LIT("class A:"), "a", &out);
    }
    if (utf8_valid(text) && draft_source_read(&source, draft_source_detect(SLICE_LIT("-"), text),
                                              text, 0, NULL, &out)) {
        struct draft *d = MEM_NEW(struct draft);
        d->name = d->file = d->team = "a";
        d->source = &source;
        draft_compose(d);
        draft_print(d, &out);
        ASSERT(source.samples.n == 0 || d->todos_n == (source.doubts >> CELL_SHORTENED & 1));
        draft_free(d);
        mem_free(d);
    }
    draft_source_free(&source);
    bytes_free(&out);
    return 0;
}
