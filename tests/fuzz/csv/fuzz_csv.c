/* CSV under a schema that follows from the names of its columns, and without one. Each row must be
 * JSON, and a second pass must give the same rows, because writ send checks one and sends the
 * other. */
#include "base/check.h"
#include "base/codec.h"
#include "base/json.h"
#include "csv/sheet.h"

enum { KIND_BITS = 13, FUZZ_DEPTH_MAX = 128 };

static struct value_place place_by_name(const void *arg, struct place_path path)
{
    struct slice name = path.step[path.n - 1];
    unsigned first = name.n > 0 ? name.p[0] : 0, last = name.n > 0 ? name.p[name.n - 1] : 0;
    (void)arg;
    if (slice_find(name, '.') || slice_find(name, '['))
        return (struct value_place){0};
    return (struct value_place){1U << first % KIND_BITS | 1U << last % KIND_BITS, name.n % 2 == 1};
}

static void read_all(struct sheet *sheet, struct bytes *all)
{
    struct bytes row = {0};
    struct json_doc doc = {0};
    for (enum csv_step step; (step = sheet_next(sheet, &row)) != CSV_END;) {
        if (step != CSV_ROW)
            continue;
        ASSERT(json_parse(&doc, bytes_slice(&row),
                          &(struct json_limits){.max_depth = FUZZ_DEPTH_MAX}, NULL) == 0);
        bytes_add_slice(all, bytes_slice(&row));
    }
    json_free(&doc);
    bytes_free(&row);
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size);
int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
    static const struct csv_notation notations[] = {
        {0}, {.decimal_mark = ',', .dates = CSV_DATES_DMY, .utc_offset = "Z"}};
    if (!utf8_valid(slice_of(data, size)))
        return 0;
    for (size_t i = 0; i < 3; i++) {
        struct sheet sheet;
        struct bytes first = {0}, second = {0};
        if (sheet_open(&sheet, slice_of(data, size), notations[i % 2],
                       (struct sheet_schema){i < 2 ? place_by_name : NULL, NULL})) {
            read_all(&sheet, &first);
            sheet_rewind(&sheet);
            read_all(&sheet, &second);
            ASSERT(slice_eq(bytes_slice(&first), bytes_slice(&second)));
        }
        sheet_close(&sheet);
        bytes_free(&first);
        bytes_free(&second);
    }
    return 0;
}
