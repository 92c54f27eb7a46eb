/* An AsyncAPI document: each topic that is taken out of it is JSON, and so is its schema, unless
 * the document was refused; and Python can be made of them. */
#include "asyncapi/read.h"
#include "base/check.h"
#include "generate/python_async.h"

static const struct json_limits limits = {.max_depth = 600};

static void make_python(const struct asyncapi_reading *r)
{
    struct bytes all = {0};
    struct json_doc doc = {0};
    struct generated g;
    bytes_add_u8(&all, '[');
    for (size_t i = 0; i < r->topics_n; i++) {
        bytes_add_str(&all, i ? "," : "");
        bytes_add_slice(&all, r->topic[i].json);
    }
    bytes_add_u8(&all, ']');
    if (!json_parse(&doc, bytes_slice(&all), &limits, NULL)) { /* else: too deep, or a name twice */
        generate_python(&doc, SLICE_LIT("p"), &g);
        ASSERT(g.files_n > 4);
        generated_free(&g);
        struct generated_async for_asyncio;
        generate_python_async(&doc, SLICE_LIT("p"), &for_asyncio);
        ASSERT(for_asyncio.package.files_n > 4);
        generated_free(&for_asyncio.package);
    }
    json_free(&doc);
    bytes_free(&all);
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size);
int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
    struct json_doc doc = {0};
    if (!json_parse(&doc, slice_of(data, size), NULL, NULL) && asyncapi_is(&doc, 0)) {
        struct asyncapi_reading r;
        bool refused = false;
        const struct asyncapi_options options = {.team = size % 2 ? "t" : NULL,
                                                 .lists_messages = size % 3 == 0};
        asyncapi_read_with(&doc, &options, &r);
        for (size_t i = 0; i < r.notes_n; i++) {
            ASSERT(r.note[i].node < doc.n && r.note[i].text[0]);
            refused |= r.note[i].refused;
        }
        if (!refused)
            make_python(&r);
        asyncapi_reading_free(&r);
    }
    json_free(&doc);
    return 0;
}
