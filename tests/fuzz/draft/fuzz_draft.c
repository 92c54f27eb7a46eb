/* The input of writ new topic. A contract from samples accepts them all and has no weakness, so
 * without Policies it leaves nothing to do. */
#include "base/check.h"
#include "base/codec.h"
#include "base/mem.h"
#include "csv/cell.h"
#include "draft/draft.h"
#include "draft/foreign.h"

static void draft_from(struct slice text, enum source_kind kind, bool is_model)
{
    struct draft_source source = {.is_model = is_model};
    struct bytes out = {0};
    if (draft_source_read(&source, kind, text, 0, NULL, &out)) {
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
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size);
int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
    struct slice text = slice_of(data, size);
    struct bytes out = {0};
    if (!utf8_valid(text))
        return 0;
    (void)draft_foreign_explain(SLICE_LIT("-"), text, "a", &out);
    (void)draft_foreign_explain(text, SLICE_LIT("class A:"), "a", &out);
    bytes_free(&out);
    enum source_kind kind = draft_source_detect(SLICE_LIT("-"), text);
    draft_from(text, kind, false);
    if (kind == SOURCE_JSON_SCHEMA) {
        struct bytes printed = {0};
        bytes_printf(&printed, "{\"schema\":%.*s,\"sources\":[%.*s]}", SLICE_FMT(text),
                     SLICE_FMT(text));
        draft_from(bytes_slice(&printed), kind, true);
        bytes_free(&printed);
    }
    return 0;
}
